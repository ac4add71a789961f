using Paxos.Actors.Storage;
using Paxos.Actors.Tests.Remoting;

namespace Paxos.Actors.Tests.Storage;

[Trait("Tier", "ci")]
public sealed class EmptyConnectionStringSpec : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    // A Party has all defaults of Paxos in its own settings.
    [Theory]
    [InlineData("paxos.journal")]
    [InlineData("paxos.sqlite-journal")]
    [InlineData("paxos.segment-journal")]
    public async Task The_journal_is_in_the_data_directory_if_the_app_repeats_the_defaults(string plugin)
    {
        foreach (var color in (string[])["blue", "red"])
        {
            var port = FreePorts.Take(1)[0];
            await using var party = new Party($$"""
                akka.remote.dot-netty.tcp.port = {{port}}
                paxos { node = a, bootstrap = on, members.a.address = "127.0.0.1:{{port}}", operation-timeout = 60s }
                paxos { journal-plugin = "{{plugin}}", data-dir = {{PluginSection.Quoted(directory.Path)}} }
                """);
            var paxos = PaxosExtension.For(party.System);
            await paxos.ReadyAsync().WaitAsync(Eventually.Bound);
            Assert.Equal("blue", await paxos.DecideAsync("color", color));
            Assert.Equal(color == "red" ? "blue" : null, (await paxos.Register<string>("color").ReadAsync())?.Value);
            await paxos.Register<string>("color").WriteAsync(color);
        }
    }
}
