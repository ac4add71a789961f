using Paxos.Actors.Storage;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests.Storage;

/// <summary>Runs a <see cref="SegmentStore"/> on a disk that fails syncs, is full, and loses power, and compares it with a model.</summary>
public sealed class SegmentFaultTests : IDisposable
{
    private readonly TemporaryDirectory temporary = new();

    public void Dispose() => temporary.Dispose();

    [Fact]
    [Trait("Tier", "ci")]
    public void Each_confirmed_change_survives_and_each_failed_one_is_whole_or_absent()
    {
        var (failures, lostPages, deletedSegments) = (0, 0, 0L);
        for (var seed = 1UL; seed <= 25; seed++)
        {
            var random = new SeededRandom(seed);
            using var disk = new VirtualDisk(Path.Combine(RealPath.Of(temporary.Path), $"{seed}"), random.Fork());
            SegmentStore.Create(disk.DataDirectory, SegmentRows.Owner, random);
            // The journal may have any of these after a restart. The first one has the confirmed changes.
            List<Model> possible = [new([], 0)];
            for (var process = 0; process < 12; process++)
            {
                disk.FailsSync = _ => random.Chance(0.15);
                using (var store = TryOpen(disk))
                {
                    if (store is not null)
                    {
                        var found = possible.Find(model => model.ToString() == store.Describe() && model.Records == store.Records);
                        Assert.True(found is not null, $"seed {seed}: the journal has {store.Describe()}, and not {possible[0]}");
                        possible = Work(store, found, disk, random);
                        deletedSegments = Math.Max(deletedSegments, store.Oldest);
                    }
                }
                disk.Heal();
                if (random.Chance(0.5))
                    lostPages += disk.LosePower();
            }
            failures += disk.Failures;
        }
        Assert.True(failures > 300 && lostPages > 50 && deletedSegments > 10, $"{failures} failures, {lostPages} lost pages, {deletedSegments} segments");
    }

    private static SegmentStore? TryOpen(VirtualDisk disk)
    {
        try
        {
            return SegmentStore.Open(disk.DataDirectory, segmentBytes: 12_000);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static List<Model> Work(SegmentStore store, Model confirmed, VirtualDisk disk, SeededRandom random)
    {
        List<Model> possible = [confirmed];
        for (var steps = random.Next(25); steps > 0; steps--)
        {
            disk.IsFull = random.Chance(0.1);
            var id = random.Pick(["busy", "busy", "busy", "other", "rare"]);
            var text = new string((char)('a' + random.Next(26)), random.Pick([1, 300, 5000, 17_000]));
            var (kind, through) = (random.Next(4), store.HighestSequenceNumber(id) - random.Next(2));
            var next = kind < 2 ? possible[0].With(id, text) : kind == 2 ? possible[0].Without(id, through) : possible[0];
            try
            {
                if (kind < 2)
                    store.Write(id, text);
                else if (kind == 2)
                    store.DeleteSome(id, through);
                else
                    store.CompactAll(sliceBytes: 3000);
                if (next.ToString() != possible[0].ToString())
                    possible = [next];
            }
            catch (IOException e)
            {
                Assert.True(store.TryGoOn(e));
                possible.Add(next);
            }
            Assert.Equal(possible[0].ToString(), store.Describe());
        }
        return possible;
    }

    /// <param name="Rows">A deleted row has no text.</param>
    private sealed record Model(List<(string Id, long Number, string? Text)> Rows, ulong Records)
    {
        public Model With(string id, string text) => new([.. Rows, (id, Rows.Count(row => row.Id == id) + 1, text)], Records + 1);

        public Model Without(string id, long through) => this with { Rows = [.. Rows.Select(row => row.Id == id && row.Number <= through ? row with { Text = null } : row)] };

        public override string ToString() => string.Join("; ", Rows.GroupBy(row => row.Id).OrderBy(rows => rows.Key, StringComparer.Ordinal).Select(rows =>
            $"{rows.Key} {rows.Count()}: {string.Join(", ", rows.Where(row => row.Text is not null).Select(row => $"{row.Number} {row.Text}"))}"));
    }
}
