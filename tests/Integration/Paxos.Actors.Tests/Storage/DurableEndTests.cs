using Paxos.Actors.Storage;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Tests.Storage;

public sealed class DurableEndTests : IDisposable
{
    private const int SmallSegment = 3000;

    private readonly TemporaryDirectory temporary = new();

    public DurableEndTests() => SegmentStore.Create(Folder, SegmentRows.Owner, new Random(1));

    private string Folder => temporary["segments"];

    private string EndFile => temporary[DurableEndFile.Name];

    private string[] Segments => [.. Directory.GetFiles(Folder).Order(StringComparer.Ordinal)];

    public void Dispose() => temporary.Dispose();

    [Fact]
    public void The_bytes_of_format_1_do_not_change()
    {
        Write(1);
        Assert.Equal(
            "5061786F73456E640100000000000000070000000000000017F5A7CDE200C73B01000000000000006004000000000000959F192B14BBFB31",
            Convert.ToHexString(File.ReadAllBytes(EndFile)));
    }

    // Without the file, each of these looks like a crash.
    [Theory]
    [InlineData("last frame zeroed")]
    [InlineData("all frames zeroed")]
    [InlineData("bit flipped")]
    [InlineData("cut in a frame")]
    [InlineData("cut between frames")]
    [InlineData("cut behind the header")]
    [InlineData("older segment")]
    [InlineData("older directory")]
    [InlineData("seal and successor emptied")]
    public void A_lost_end_is_refused_at_each_start_and_no_file_changes(string damage)
    {
        // These frames are too large for a preallocation, so no frame knows of a longer file.
        const int Segment = 50_000, Value = 20_000;
        Write(2, Segment, Value);
        var first = File.ReadAllBytes(Segments[0]);
        Write(2, Segment, Value);
        var older = File.ReadAllBytes(Segments[1]);
        Write(1, Segment, Value);
        var (file, bytes) = (Segments[1], File.ReadAllBytes(Segments[1]));
        int sealAt, lastAt;
        using (var reader = new SegmentReader(Folder))
            (sealAt, lastAt) = (reader.Segments.First().LastFrameAt, reader.Segments.Last().LastFrameAt);
        File.WriteAllBytes(file, damage switch
        {
            "last frame zeroed" => [.. bytes[..lastAt], .. new byte[bytes.Length - lastAt]],
            "all frames zeroed" => [.. bytes[..SegmentHeader.Bytes], .. new byte[bytes.Length - SegmentHeader.Bytes]],
            "bit flipped" => [.. bytes[..(lastAt + 100)], 1, .. bytes[(lastAt + 101)..]],
            "cut in a frame" => bytes[..(lastAt + 100)],
            "cut between frames" => bytes[..lastAt],
            "older segment" => older,
            _ => bytes[..SegmentHeader.Bytes],
        });
        if (damage == "older directory")
        {
            File.Delete(file);
            File.WriteAllBytes(Segments[0], first);
        }
        else if (damage == "seal and successor emptied")
        {
            file = Segments[0];
            File.WriteAllBytes(file, File.ReadAllBytes(file)[..sealAt]);
        }

        var before = Contents();
        for (var start = 0; start < 2; start++)
            Assert.Contains(file, Assert.Throws<DamagedRecordException>(() => SegmentStore.Open(Folder)).Message, StringComparison.Ordinal);
        Assert.Equal(before, Contents());
        File.Delete(EndFile);
        using var unaware = new SegmentReader(Folder);
        Assert.Empty(unaware.Damages);
        Assert.InRange(unaware.HighestSequenceNumber("one"), 2, 4);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(SegmentHeader.Bytes)]
    [InlineData(1000)]
    public void A_newest_segment_of_zeros_is_refused(int length)
    {
        Write(5);
        File.WriteAllBytes(Segments[^1], new byte[length]);
        Assert.Contains(
            Segments[^1], Assert.Throws<DamagedRecordException>(() => SegmentStore.Open(Folder)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_with_any_changed_byte_or_any_length_proves_nothing()
    {
        Write(1);
        var bytes = File.ReadAllBytes(EndFile);
        for (var at = 0; at < bytes.Length; at++)
        {
            File.WriteAllBytes(EndFile, [.. bytes[..at], (byte)(bytes[at] ^ 0x40), .. bytes[(at + 1)..]]);
            Assert.Null(DurableEndFile.Read(Folder));
            File.WriteAllBytes(EndFile, bytes[..at]);
            Assert.Null(DurableEndFile.Read(Folder));
        }
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("damaged")]
    [InlineData("older")]
    [InlineData("of a deleted segment")]
    [InlineData("of the journal before a move")]
    public void A_file_that_is_no_evidence_stops_nothing_and_is_renewed(string state)
    {
        Write(state == "of the journal before a move" ? 9 : 1);
        var stale = File.ReadAllBytes(EndFile);
        if (state == "of the journal before a move")
            SegmentStore.Create(Folder, SegmentRows.Owner, new Random(2));
        Write(state == "older" ? 1 : 5);
        if (state == "of a deleted segment")
        {
            using var store = SegmentStore.Open(Folder, SmallSegment);
            store.DeleteSome("one", 5);
            store.CompactAll();
            Assert.True(store.Oldest > 1);
        }
        var current = File.ReadAllBytes(EndFile);
        File.Delete(EndFile);
        if (state != "missing")
            File.WriteAllBytes(EndFile, state == "damaged" ? new byte[5000] : stale);

        SegmentStore.Open(Folder).Dispose();
        Assert.NotEqual(stale, current);
        Assert.Equal(current, File.ReadAllBytes(EndFile));
    }

    [Fact]
    public void A_file_that_cannot_be_written_fails_no_commit()
    {
        Directory.CreateDirectory(EndFile);
        using var store = SegmentStore.Open(Folder);
        store.Write("one", "a");
        Assert.Equal(("one 1: 1 a", true), (store.Describe(), store.EndFile.NeedsSync));
        Assert.ThrowsAny<SystemException>(store.EndFile.BeginSync);
    }

    private string[] Contents() => [.. Segments.Append(EndFile).Select(file => Convert.ToBase64String(File.ReadAllBytes(file)))];

    private void Write(int commits, int segmentBytes = SmallSegment, int valueBytes = 1000)
    {
        using var store = SegmentStore.Open(Folder, segmentBytes);
        for (var i = 0; i < commits; i++)
            store.Write("one", new string('\0', valueBytes));
    }
}
