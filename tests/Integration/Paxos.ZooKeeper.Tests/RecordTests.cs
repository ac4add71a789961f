using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tests;

public sealed class RecordTests
{
    [Fact]
    public void Every_kind_of_field_reads_back()
    {
        RoundTrip(new ConnectRequest(0, long.MaxValue, -1, long.MinValue, [1, 2, 3]), ConnectRequest.Read);
        AclEntry[] acl = [new(31, "world", "anyone"), new(0, null, "")];
        RoundTrip(new CreateRequest("/ä/€", [], acl, 3), CreateRequest.Read);
        RoundTrip(new PathAndWatch(null, true), PathAndWatch.Read);
        RoundTrip(new SetWatchesRequest(7, ["/a", null], [], null), SetWatchesRequest.Read);
        RoundTrip(new DataAndStat(null, new Stat(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11)), DataAndStat.Read);
    }

    [Fact]
    public void A_slice_shares_the_bytes_only_if_the_reader_is_allowed_to()
    {
        byte[] bytes = [9, 0, 0, 0, 2, 1, 2, 9];
        var shared = RecordReader.Sharing(bytes.AsMemory(1)).Slice();
        var copied = new RecordReader(bytes.AsSpan(1)).Slice();
        bytes[5] = 7;
        Assert.Equal([7, 2], shared.ToArray());
        Assert.Equal([1, 2], copied.ToArray());
    }

    [Fact]
    public void Numbers_are_big_endian_and_text_has_its_length_in_front()
    {
        var writer = new RecordWriter();
        new WatcherEvent(4, 3, "/n").Write(writer);
        Assert.Equal("00000004" + "00000003" + "00000002" + "2F6E", Convert.ToHexString(writer.Written.Span));
    }

    [Fact]
    public void Null_and_empty_are_different()
    {
        var writer = new RecordWriter();
        new SetDataRequest("", null, 0).Write(writer);
        new SetDataRequest(null, [], 0).Write(writer);
        var reader = new RecordReader(writer.Written.Span);
        var (first, second) = (SetDataRequest.Read(ref reader), SetDataRequest.Read(ref reader));
        Assert.Equal(("", null), (first.Path, first.Data));
        Assert.Null(second.Path);
        Assert.Empty(second.Data!);
    }

    [Fact]
    public void A_record_that_ends_too_soon_is_refused()
    {
        var writer = new RecordWriter();
        new CreateRequest("/n", [1], [new AclEntry(31, "world", "anyone")], 0).Write(writer);
        for (var length = 0; length < writer.Length; length++)
        {
            Assert.Throws<FormatException>(() =>
            {
                var reader = new RecordReader(writer.Written.Span[..length]);
                CreateRequest.Read(ref reader);
            });
        }
    }

    [Fact]
    public void A_count_of_items_that_cannot_be_there_is_refused() => Assert.Throws<FormatException>(() =>
    {
        var reader = new RecordReader([0x7f, 0xff, 0xff, 0xff, 0]);
        Names.Read(ref reader);
    });

    // Records contain arrays, so their bytes are compared.
    private static void RoundTrip<T>(T record, RecordReader.Reading<T> read)
        where T : IRecord
    {
        var (first, second) = (new RecordWriter(1), new RecordWriter());
        record.Write(first);
        var reader = new RecordReader(first.Written.Span);
        read(ref reader).Write(second);
        Assert.Equal(0, reader.Remaining);
        Assert.Equal(first.Written.ToArray(), second.Written.ToArray());
    }
}
