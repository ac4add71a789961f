using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests.Storage;

/// <summary>A power loss during the creation of a SQLite file is no damage.</summary>
public sealed class TornCreationTests
{
    [Theory]
    [InlineData(DataDirectory.StoreName)]
    [InlineData(DataDirectory.JournalName)]
    [Trait("Tier", "ci")]
    public void A_new_file_opens_after_a_power_loss_at_any_sync(string name)
    {
        SqliteFileSystem.Install();
        var torn = 0;
        for (var seed = 0; seed < 200; seed++)
        {
            using var folder = new TemporaryDirectory();
            var root = RealPath.Of(folder.Path);
            var file = Path.Combine(root, name);
            using var disk = new VirtualDisk(root, new((ulong)seed));
            var syncsLeft = 1 + (seed % 12);
            disk.BeforeSync = () => disk.IsDetached |= --syncsLeft == 0;
            Assert.True(Record.Exception(() => Open(file, mayCreate: true)) is null || disk.IsDetached);
            disk.LosePower();
            (disk.BeforeSync, disk.IsDetached) = (null, false);
            torn += File.Exists(file) && File.ReadAllBytes(file) is [0, ..] ? 1 : 0;

            Open(file, mayCreate: true);
            Open(file, mayCreate: false);
        }
        Assert.NotEqual(0, torn);
    }

    [Theory]
    [InlineData(DataDirectory.StoreName, false, 4096, 0)]
    [InlineData(DataDirectory.StoreName, true, 4096, 100)]
    [InlineData(DataDirectory.JournalName, false, SqliteFiles.PageBytes, 0)]
    [InlineData(DataDirectory.JournalName, true, 2 * SqliteFiles.PageBytes, 0)]
    public void Zeros_in_a_file_that_was_used_are_damage(string name, bool mayCreate, int bytes, int logBytes)
    {
        using var folder = new TemporaryDirectory();
        File.WriteAllBytes(folder[name], new byte[bytes]);
        File.WriteAllBytes(folder[$"{name}-wal"], new byte[logBytes]);
        Assert.ThrowsAny<Exception>(() => Open(folder[name], mayCreate));
        Assert.Equal(new byte[bytes], File.ReadAllBytes(folder[name]));
    }

    [Theory]
    [InlineData(0UL, false)]
    [InlineData(1UL, true)]
    public void A_recovery_takes_zeros_for_a_loss_only_in_a_store_that_was_used(ulong marked, bool isLoss)
    {
        using var folder = new TemporaryDirectory();
        File.WriteAllBytes(folder["store"], new byte[4096]);
        var store = new OfflineStore(folder["store"], Directory.CreateDirectory(folder["scratch"]).FullName, default, marked);
        Assert.Empty(store.Rows());
        Assert.Equal(isLoss, store.Loss is not null);
    }

    private static void Open(string file, bool mayCreate)
    {
        if (Path.GetFileName(file) == DataDirectory.JournalName)
        {
            SqliteFiles.Prepare(file, mayCreate);
            return;
        }
        using var store = new ChosenStore(file, default);
        store.Open(mayCreate);
    }
}
