using System.Text;
using System.Text.RegularExpressions;

namespace Paxos.Actors.Tests.Storage;

public sealed partial class NativeSqliteTests
{
    [GeneratedRegex(@"GLIBC_(2\.\d+)")]
    private static partial Regex NeededGlibc { get; }

    [Fact]
    public void The_library_needs_no_later_glibc_than_the_docs_say()
    {
        var library = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "runtimes", "linux-x64", "native", "libe_sqlite3.so"), Encoding.Latin1);
        Assert.Equal(new Version(2, 34), NeededGlibc.Matches(library).Max(match => Version.Parse(match.Groups[1].Value)));
    }
}
