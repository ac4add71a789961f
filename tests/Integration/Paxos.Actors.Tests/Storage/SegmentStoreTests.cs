using System.Buffers.Binary;
using System.IO.Hashing;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Tests.Storage;

public sealed class SegmentStoreTests : IDisposable
{
    private const int SmallSegment = 200;

    private readonly TemporaryDirectory temporary = new();

    public SegmentStoreTests() => SegmentStore.Create(Folder, SegmentRows.Owner, new Random(1));

    private string Folder => temporary["segments"];

    private string[] Files => [.. Directory.GetFiles(Folder).Order(StringComparer.Ordinal)];

    public void Dispose() => temporary.Dispose();

    [Fact]
    public void Records_deletions_and_the_count_are_there_after_a_restart()
    {
        using (var store = SegmentStore.Open(Folder))
        {
            store.Write("one", "a", "b", "c");
            store.Write("emptied", "x", "y");
            store.DeleteSome("one", 1);
            store.DeleteSome("emptied", 100);
        }
        using var again = SegmentStore.Open(Folder);
        Assert.Equal(("emptied 2: ; one 3: 2 b, 3 c", 5UL), (again.Describe(), again.Records));
        Assert.Equal([2], again.Read("one", 1, 3, limit: 1).Select(row => row.SequenceNumber));
        Assert.Equal([3], again.Read("one", 3, 9, limit: 9).Select(row => row.SequenceNumber));
    }

    [Fact]
    public void The_bytes_of_format_1_do_not_change()
    {
        using (var store = SegmentStore.Open(Folder))
        {
            store.Write("one", "a", "b");
            store.DeleteSome("one", 1);
        }
        Assert.Equal(
            "5061786F735365670100000000000000070000000000000017F5A7CDE200C73B0100000000000000EA7734E7D199058A"
            + "640000002676CA08C35C60E1FB42392A02000000000000000100000000000000300000000000036F6E650101610474657874BD9B01050000"
            + "00000000000677726974657200036F6E650201620474657874BD9B01050000000000000006777269746572FF000000000000000000000000"
            + "2C0000008C884F01740F72C1C8887C8B02000000000000000100000000000000A00004000001036F6E6501FF",
            Convert.ToHexString(File.ReadAllBytes(Files[0]).AsSpan().TrimEnd((byte)0)));
    }

    [Fact]
    public void A_number_that_is_taken_is_refused_and_writes_nothing()
    {
        using var store = SegmentStore.Open(Folder);
        store.Write("one", "a");
        PendingWrite Row(long number) => new() { Rows = { new JournalRow("one", number, [], "", 1, 0, "", "") } };
        Assert.True(store.IsRefusal(Assert.ThrowsAny<Exception>(() => store.Insert([Row(1)]))));
        Assert.True(store.IsRefusal(Assert.ThrowsAny<Exception>(() => store.Insert([Row(2), Row(2)]))));
        Assert.Equal(("one 1: 1 a", 1UL), (store.Describe(), store.Records));
    }

    [Fact]
    public void An_idle_actor_does_not_keep_old_segments_alive()
    {
        using (var store = SegmentStore.Open(Folder, segmentBytes: 2000))
        {
            store.Write("idle", "first", "second");
            store.Write("emptied", "x");
            store.DeleteSome("emptied", 1);
            for (var i = 1; i <= 200; i++)
            {
                store.Write("busy", new string('x', 200));
                store.DeleteSome("busy", i - 1);
                store.CompactAll();
            }
            store.Write("idle", "third");
            Assert.True(store.Newest > 30);
        }
        Assert.InRange(Files.Length, 1, 3);
        using var again = SegmentStore.Open(Folder);
        Assert.Equal($"busy 200: 200 {new string('x', 200)}; emptied 1: ; idle 3: 1 first, 2 second, 3 third", again.Describe());
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void Every_changed_byte_is_either_harmless_or_refused_with_the_name_of_its_file()
    {
        var whole = Fill();
        var refused = 0;
        foreach (var file in Files)
        {
            var bytes = File.ReadAllBytes(file);
            using var handle = File.OpenHandle(file, access: FileAccess.Write, share: FileShare.ReadWrite);
            for (var at = 0; at < Math.Min(bytes.Length, Used(file) + 40); at++)
            {
                RandomAccess.Write(handle, [(byte)(bytes[at] ^ (1 << (at % 8)))], at);
                using var reader = new SegmentReader(Folder);
                if (reader.Damages.Count == 0)
                    Assert.Equal(whole, reader.Describe());
                else
                    Assert.Contains(reader.Damages, damage => damage.Contains(file, StringComparison.Ordinal));
                refused += Math.Min(1, reader.Damages.Count);
                RandomAccess.Write(handle, [bytes[at]], at);
            }
        }
        Assert.True(refused > 500);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_missing_segment_is_refused(int index)
    {
        Fill();
        var file = Files[index];
        File.Delete(file);
        Assert.Equal($"the file {file} is missing", Assert.Throws<DamagedRecordException>(() => SegmentStore.Open(Folder)).Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_segment_without_its_last_frame_is_refused_and_not_changed(int index)
    {
        Fill();
        // A truncation just after the frame that extended the file looks like a crash. One more frame avoids that case.
        using (var store = SegmentStore.Open(Folder))
            store.Write("one", "last");
        var file = Files[index];
        using (var reader = new SegmentReader(Folder))
            File.WriteAllBytes(file, File.ReadAllBytes(file)[..reader.Segments.ElementAt(index).LastFrameAt]);
        var cut = File.ReadAllBytes(file);
        Assert.Contains(file, Assert.Throws<DamagedRecordException>(() => SegmentStore.Open(Folder)).Message, StringComparison.Ordinal);
        Assert.Equal(cut, File.ReadAllBytes(file));
    }

    [Fact]
    public void A_segment_of_another_journal_is_refused()
    {
        Fill();
        var own = File.ReadAllBytes(Files[1]);
        SegmentStore.Create(Folder, SegmentRows.Owner, new Random(2));
        Fill();
        File.WriteAllBytes(Files[1], own);
        Assert.EndsWith("belongs to another journal", Assert.Throws<DamagedRecordException>(() => SegmentStore.Open(Folder)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_segment_of_a_newer_version_is_not_called_damaged()
    {
        var header = File.ReadAllBytes(Files[0]);
        header[8]++;
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(40), XxHash3.HashToUInt64(header.AsSpan(0, 40)));
        File.WriteAllBytes(Files[0], header);
        Assert.StartsWith("A newer version", Assert.Throws<PaxosConfigurationException>(() => SegmentStore.Open(Folder)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_commit_that_lacks_any_of_its_sectors_is_dropped_as_a_whole()
    {
        byte[] before;
        var end = new byte[DurableEnd.Bytes];
        using (var store = SegmentStore.Open(Folder))
        {
            store.Write("one", "kept");
            using (var stream = new FileStream(Files[0], FileMode.Open, FileAccess.Read, FileShare.ReadWrite))
                stream.ReadExactly(before = new byte[stream.Length]);
            DurableEndFile.Read(Folder)!.Value.Encode(end);
            store.Write("one", new string('x', 800), new string('y', 800));
        }
        var after = File.ReadAllBytes(Files[0]);
        Assert.Equal(3, Used(Files[0]) / 512);
        for (var lost = 1; lost < 1 << 4; lost++)
        {
            File.WriteAllBytes(Files[0], [.. after.Select((value, at) => at < 4 * 512 && (lost & (1 << (at / 512))) != 0 ? before[at] : value)]);
            File.WriteAllBytes(DurableEndFile.PathOf(Folder), end);
            using (var store = SegmentStore.Open(Folder))
                store.Write("one", "next");
            using var again = SegmentStore.Open(Folder);
            Assert.Equal("one 2: 1 kept, 2 next", again.Describe());
        }
    }

    [Fact]
    public void The_records_behind_a_damaged_frame_can_be_recovered()
    {
        using (var store = SegmentStore.Open(Folder))
        {
            store.Write("damaged", "a");
            store.Write("intact", "b");
        }
        var bytes = File.ReadAllBytes(Files[0]);
        Array.Clear(bytes, SegmentHeader.Bytes, Frames.Alignment);
        File.WriteAllBytes(Files[0], bytes);
        using var reader = new SegmentReader(Folder);
        Assert.Equal([$"the file {Files[0]} is damaged at byte {SegmentHeader.Bytes}"], reader.Damages);
        Assert.Equal("intact 1: 1 b", reader.Describe());
    }

    [Fact]
    public void The_records_behind_a_damaged_header_can_be_recovered()
    {
        var whole = Fill();
        File.WriteAllBytes(Files[0], [.. new byte[SegmentHeader.Bytes], .. File.ReadAllBytes(Files[0])[SegmentHeader.Bytes..]]);
        using var reader = new SegmentReader(Folder);
        Assert.Equal([$"the file {Files[0]} has a damaged header"], reader.Damages);
        Assert.Equal(whole, reader.Describe());
    }

    [Fact]
    public void A_lost_sector_between_the_last_two_commits_is_not_taken_for_a_crash()
    {
        using (var store = SegmentStore.Open(Folder))
        {
            store.Write("one", new string('x', 600));
            store.Write("one", new string('y', 600));
        }
        var bytes = File.ReadAllBytes(Files[0]);
        Array.Clear(bytes, 512, 512);
        File.WriteAllBytes(Files[0], bytes);
        Assert.Contains(Files[0], Assert.Throws<DamagedRecordException>(() => SegmentStore.Open(Folder)).Message, StringComparison.Ordinal);
    }

    private static int Used(string file)
    {
        using var handle = File.OpenHandle(file, share: FileShare.ReadWrite);
        var bytes = new byte[RandomAccess.GetLength(handle)];
        RandomAccess.Read(handle, bytes, 0);
        return bytes.AsSpan().TrimEnd((byte)0).Length;
    }

    // Three segments with two commits each.
    private string Fill()
    {
        using var store = SegmentStore.Open(Folder, SmallSegment);
        for (var i = 0; i < 6; i++)
            store.Write($"actor-{i % 2}", $"record {i}");
        Assert.Equal(3, Files.Length);
        return store.Describe();
    }
}
