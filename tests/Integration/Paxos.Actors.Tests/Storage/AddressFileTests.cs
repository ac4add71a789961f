using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Actors.Tests.Storage;

public sealed class AddressFileTests : IDisposable
{
    private static readonly Dictionary<NodeId, string> Known = new() { [new NodeId("b")] = "10.0.0.2:4053", [new NodeId("c")] = "[::1]:4053" };

    private readonly TemporaryDirectory temporary = new();

    private string Path => temporary["addresses"];

    public void Dispose() => temporary.Dispose();

    [Fact]
    public void The_next_process_reads_what_was_written()
    {
        Assert.Empty(Open().Read());
        Open().Write(Known);
        Assert.Equal(Known, Open().Read());
    }

    [Fact]
    public void Nothing_is_written_unless_an_address_changed()
    {
        Open().Write(Known);
        var syncs = 0;
        var file = new AddressFile(Path, new DurableFile((_, _) => syncs++));
        file.Write(file.Read());
        Assert.Equal(0, syncs);
        file.Write(new Dictionary<NodeId, string>());
        Assert.True(syncs > 0);
    }

    [Fact]
    public void Damaged_lines_are_left_out()
    {
        Open().Write(Known);
        File.WriteAllText(Path, $"\0\n{File.ReadAllText(Path)}b 12 10.0.0.3:4053\nd\n");
        Assert.Equal(Known, Open().Read());
    }

    private AddressFile Open() => new(Path, new DurableFile());
}
