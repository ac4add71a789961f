using Paxos.Protocol.Log;
using Xunit.Abstractions;

namespace Paxos.Protocol.Tests.Log;

[CollectionDefinition(nameof(KeyHashesTests), DisableParallelization = true)]
[Collection(nameof(KeyHashesTests))]
public sealed class KeyHashesTests(ITestOutputHelper output)
{
    [Fact]
    public void The_bytes_of_a_hash_never_change()
    {
        var hashes = new KeyHashes();
        hashes.Add("abc", payload: 0x1234, usedMs: 1500, keepMs: 1000);

        // The first 80 bits of XXH128("abc"), the command's hash, and the second.
        Assert.Equal("0100000001" + "10000000" + "06B05AB6733A618578AF" + "1234" + "00000002", Convert.ToHexString(Bytes(hashes.Freeze())));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_hashes_act_like_a_dictionary_through_growth_expiry_and_snapshots(int seed)
    {
        var (random, hashes, copy) = (new Random(seed), new KeyHashes(), new KeyHashes());
        var (model, most) = (new Dictionary<string, ulong>(), 0);
        var (view, bytes) = (hashes.Freeze(), Bytes(hashes.Freeze()));
        for (var second = 1UL; second < 150; second++)
        {
            var keep = (ulong)random.Next(8, 12);
            foreach (var (key, _) in model.Where(each => each.Value + keep < second).ToList())
                model.Remove(key);
            hashes.Expire(second * 1000, keep * 1000);
            copy.Expire(second * 1000, keep * 1000);
            for (var left = second % 50 < 30 ? random.Next(800) : 0; left > 0; left--)
            {
                var key = $"{random.Next(10_000)}";
                foreach (var each in (KeyHashes[])[hashes, copy])
                {
                    Assert.Equal(model.ContainsKey(key) ? false : null, each.Take(key, payload: 2));
                    Assert.Equal(model.ContainsKey(key) ? true : null, each.Take(key, payload: 1));
                    each.Add(key, payload: 1, second * 1000, keep * 1000);
                }
                model[key] = second;
            }
            most = Math.Max(most, model.Count);
            Assert.Equal(model.Count, hashes.Count);
            Assert.Equal(bytes, Bytes(view));
            (view, bytes) = (hashes.Freeze(), Bytes(copy.Freeze()));
            if (second % 7 != 0)
                continue;
            copy.Clear();
            using var stream = new MemoryStream(bytes);
            copy.Restore(stream);
        }
        Assert.InRange(most, 2000, 10_000);
    }

    [Fact]
    [Trait("Tier", "nightly")]
    public void A_replica_takes_1000_keys_a_second_for_more_than_an_hour_within_the_memory_that_it_counts()
    {
        const int Seconds = 4000;
        var rig = new ReplicaRig();
        var limits = new BatchLimits(0, KeyBytes: 100_000, KeyCapacity: 3_700_000);
        var put = ReplicaRig.Put("r", "v");
        rig.At(0, new Command.UseRules(LogRules.Newest));
        var before = GC.GetTotalMemory(forceFullCollection: true);
        for (var batch = 0; batch < Seconds * 10; batch++)
        {
            Apply((ulong)batch * 100, Enumerable.Range(batch * 100, 100));
            if (batch % 6000 == 0)
                FreezeAndDrop();
        }
        var (keys, memory) = (rig.Replica.UserKeys, GC.GetTotalMemory(forceFullCollection: true) - before);
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        var view = rig.Replica.Freeze();
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        var snapshot = Bytes(view);
        output.WriteLine($"{keys} keys, {(double)memory / keys:0.0} bytes each. Freeze: {allocated} bytes. Snapshot: {snapshot.Length}.");

        Assert.Equal(Seconds * 1000UL, rig.Replica.Index);
        Assert.InRange(keys, 3_600_000, 3_610_000);
        Assert.InRange(memory, keys * 16, keys * KeyHashes.BytesPerKey);
        Assert.InRange(allocated, 0, memory / 100);
        Assert.InRange(snapshot.Length, keys * 16, keys * 17);
        rig.Restore(snapshot);
        var retries = Apply(Seconds * 1000, Enumerable.Range(401, 3598).Select(second => second * 1000));
        Assert.All(retries, effect => Assert.Equal(ResultKind.ResultDropped, ((Completed)effect).Result.Kind));

        // In a debug build, the caller's frame would keep the view alive.
        void FreezeAndDrop() => rig.Replica.Freeze();

        Effects Apply(ulong timeMs, IEnumerable<int> numbers)
        {
            var batch = Batch.Decode(ReplicaRig.Batch(timeMs, [.. numbers.Select(i => new Command.Keyed($"order-{i}", put))]).Value);
            var effects = new Effects();
            rig.Replica.Apply(rig.Replica.AppliedSlot + 1, Entry.Of(batch with { Limits = limits }), effects);
            return effects;
        }
    }

    private static byte[] Bytes(ISnapshotView view)
    {
        using var stream = new MemoryStream();
        view.Write(stream);
        return stream.ToArray();
    }
}
