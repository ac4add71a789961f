using System.Text;

namespace Paxos.Actors.Storage;

/// <summary>The file with the recorded shapes of the app's state machines: one line of JSON, and its checksum.</summary>
internal static class ShapesFile
{
    public const string Name = "shapes";

    /// <summary>Returns the JSON, which is empty if the directory has no such file.</summary>
    /// <exception cref="IOException">The file is damaged, or cannot be read.</exception>
    public static byte[] Read(string directory)
    {
        var path = Path.Combine(directory, Name);
        if (!File.Exists(path))
            return [];
        var bytes = File.ReadAllBytes(path);
        var json = bytes[..Math.Max(0, Array.IndexOf(bytes, (byte)'\n'))];
        return bytes.AsSpan().SequenceEqual(Encode(json)) ? json : throw new IOException("Its checksum does not match.");
    }

    public static void Write(string directory, ReadOnlySpan<byte> json) =>
        new DurableFile().Replace(Path.Combine(directory, Name), Encode(json));

    private static byte[] Encode(ReadOnlySpan<byte> json) => ChecksummedText.Encode($"{Encoding.UTF8.GetString(json)}\n");
}
