using System.Buffers.Binary;
using Paxos.Actors.Storage;

namespace Paxos.ZooKeeper.Apache;

/// <summary>Unpacks the files of Java's SnappyOutputStream: a header, and blocks in Snappy's format with their lengths.</summary>
internal static class Snappy
{
    private const int HeaderBytes = 16;

    // The stream writes blocks of 32 KiB. Other settings are possible.
    private const int MaxBlockBytes = 64 * 1024 * 1024;

    /// <summary>Returns a temporary file, which is deleted when it is closed.</summary>
    /// <exception cref="InvalidDataException">The file is damaged or incomplete.</exception>
    public static Stream Unpack(Stream packed)
    {
        var unpacked = new FileStream(
            TemporaryFiles.NewFile(), FileMode.Create, FileAccess.ReadWrite, FileShare.None, 64 * 1024, FileOptions.DeleteOnClose);
        try
        {
            using (packed)
            {
                packed.ReadExactly(new byte[HeaderBytes]);
                var length = new byte[sizeof(int)];
                while (packed.ReadAtLeast(length, length.Length, throwOnEndOfStream: false) == length.Length)
                {
                    var block = new byte[Checked(BinaryPrimitives.ReadInt32BigEndian(length))];
                    packed.ReadExactly(block);
                    var bytes = new byte[Checked(Snappier.Snappy.GetUncompressedLength(block))];
                    unpacked.Write(bytes, 0, Snappier.Snappy.Decompress(block, bytes));
                }
            }
            unpacked.Position = 0;
            return unpacked;
        }
        catch (Exception e) when (e is EndOfStreamException or InvalidDataException or InvalidOperationException)
        {
            unpacked.Dispose();
            throw new InvalidDataException("The compressed data is damaged or incomplete.", e);
        }
        catch (FormatException e)
        {
            unpacked.Dispose();
            throw new InvalidDataException(e.Message, e);
        }
    }

    // A damaged length must not cause a huge allocation.
    private static int Checked(int bytes) =>
        bytes is >= 0 and <= MaxBlockBytes ? bytes : throw new FormatException($"A compressed block has {bytes} bytes.");
}
