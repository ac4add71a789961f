using Paxos.ZooKeeper.Apache;

namespace Paxos.ZooKeeper.Tests;

public sealed class SnappyTests
{
    private const string Damaged = "The compressed data is damaged or incomplete.";

    private static readonly byte[] Packed = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Apache", "3.5", "snapshot.34.snappy"));

    [Theory]
    [InlineData("7FFFFFFF", "A compressed block has 2147483647 bytes.")]
    [InlineData("00000005" + "FFFFFFFF07", Damaged)]
    [InlineData("00000009" + "01", Damaged)]
    [InlineData("00000000", Damaged)]
    // A literal that is too short, one that is too long, and a copy from before the beginning.
    [InlineData("00000003" + "050041", Damaged)]
    [InlineData("00000004" + "01044142", Damaged)]
    [InlineData("00000003" + "040109", Damaged)]
    public void A_damaged_block_is_refused_with_a_clear_error(string block, string error) =>
        Assert.Equal(error, ErrorOf([.. Packed.AsSpan(0, 16), .. Convert.FromHexString(block)]));

    // The block has 4 MiB, because the library itself refuses a length that a shorter one cannot have.
    [Fact]
    public void A_block_that_unpacks_to_more_than_the_limit_is_refused() => Assert.Equal(
        "A compressed block has 67108865 bytes.",
        ErrorOf([.. Packed.AsSpan(0, 16), .. Convert.FromHexString("00400000" + "81808020"), .. new byte[(4 << 20) - 4]]));

    [Fact]
    [Trait("Tier", "ci")]
    public void No_damaged_byte_causes_another_error()
    {
        for (var at = 0; at < Packed.Length; at++)
        {
            foreach (var bits in (byte[])[0x01, 0x80, 0xFF])
            {
                byte[] damaged = [.. Packed];
                damaged[at] ^= bits;
                // The checksum of the snapshot finds the damage that leaves a valid block.
                Assert.Matches($"^({Damaged}|A compressed block has .*|)$", ErrorOf(damaged));
            }
        }
    }

    private static string ErrorOf(byte[] file)
    {
        try
        {
            Snappy.Unpack(new MemoryStream(file)).Dispose();
            return "";
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }
}
