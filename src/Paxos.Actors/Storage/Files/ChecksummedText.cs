using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Paxos.Actors.Storage;

/// <summary>The format of the small text files in a data directory. The last line is a checksum of the others.</summary>
internal static class ChecksummedText
{
    public static byte[] Encode(string text)
    {
        var checksum = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));
        return Encoding.UTF8.GetBytes(text + string.Create(CultureInfo.InvariantCulture, $"checksum {checksum:x16}\n"));
    }
}
