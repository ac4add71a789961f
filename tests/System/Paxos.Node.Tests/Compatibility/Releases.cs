using System.Formats.Tar;
using System.IO.Compression;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>The files that tests/System/Compatibility/record.sh has recorded from earlier releases.</summary>
internal static class Releases
{
    public static readonly string Folder = Path.Combine(Repository.Root, "tests", "System", "Compatibility", "releases");

    public static IEnumerable<string> All => Directory.GetDirectories(Folder).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal);

    /// <param name="fixture">The path of an archive, relative to <see cref="Folder"/>.</param>
    public static async Task ExtractAsync(string fixture, string target)
    {
        await using var archive = new GZipStream(File.OpenRead(Path.Combine(Folder, fixture)), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(archive, target, overwriteFiles: false);
    }
}
