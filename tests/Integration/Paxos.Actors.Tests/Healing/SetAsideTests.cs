using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests.Healing;

public sealed class SetAsideTests : IDisposable
{
    private static readonly string[] Data =
        ["journal.db", "journal.db-wal", "journal.db-end", "decisions.db", "durable-end", "shapes", "segments/1"];

    private readonly TemporaryDirectory root = new();

    public void Dispose() => root.Dispose();

    [Fact]
    public void A_move_that_fails_at_any_sync_is_finished_by_the_next_start()
    {
        for (var failing = 1; ; failing++)
        {
            var (path, syncs) = (root[$"{failing}"], 0);
            var folder = Request(path);
            var failure = Record.Exception(() => Open(path, () => ++syncs == failing).Dispose());

            using var empty = Open(path);
            Assert.NotEqual(folder, empty.Aside.FolderOf(empty.Identity.Incarnation));
            Assert.True(empty.HasSeenCluster && File.Exists(Path.Combine(path, "notes")) && File.Exists(Path.Combine(folder, "identity")));
            Assert.All(Data, file => Assert.Equal(file, File.ReadAllText(Path.Combine(folder, file))));
            Assert.DoesNotContain(Data, file => File.Exists(Path.Combine(path, file)));
            if (failure is null && failing > 1)
                return;
            Assert.IsType<PaxosConfigurationException>(failure);
        }
    }

    [Fact]
    public void The_marker_of_another_incarnation_moves_nothing()
    {
        using var before = Open(root.Path);
        before.Aside.Request(new(7));
        before.Dispose();
        using var after = Open(root.Path);
        Assert.Equal((before.Identity, false), (after.Identity, after.Aside.IsPending));
    }

    private static string Request(string path)
    {
        using var old = Open(path);
        Directory.CreateDirectory(old.SegmentDirectory);
        foreach (var file in Data.Append("notes"))
            File.WriteAllText(Path.Combine(path, file), file);
        old.MarkClusterSeen();
        old.Aside.Request(old.Identity.Incarnation);
        return old.Aside.FolderOf(old.Identity.Incarnation);
    }

    private static DataDirectory Open(string path, Func<bool>? fails = null) =>
        DataDirectory.Open(path, "shop", new("a"), bootstrap: true, (_, _) =>
        {
            if (fails?.Invoke() == true)
                throw new IOException("The disk has failed.");
        });
}
