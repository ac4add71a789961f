namespace Paxos.Node.Tests.Compatibility;

/// <summary>The files that tests/System/Compatibility/record.sh has recorded from earlier releases.</summary>
internal static class Releases
{
    public static readonly string Folder = Path.Combine(Repository.Root, "tests", "System", "Compatibility", "releases");

    public static IEnumerable<string> All => Directory.GetDirectories(Folder).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal);
}
