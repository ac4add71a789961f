using System.Globalization;

namespace Paxos.Conventions.Tests;

/// <summary>
/// C# files keep the limit of .editorconfig. long-lines.txt lists the older files that do not, each with its number of long lines. That
/// number may only fall. A listed file that moves keeps its place.
/// </summary>
public sealed class LineLengthTests
{
    private const int MaxColumns = 140;

    // This number may only go down.
    private const int ExemptFiles = 714;

    private static readonly Dictionary<string, int> Allowed = File
        .ReadLines(Path.Combine(Repository.Root, "tests/Unit/Paxos.Conventions.Tests/long-lines.txt"))
        .Select(line => line.Split(' '))
        .ToDictionary(parts => parts[0], parts => int.Parse(parts[1], CultureInfo.InvariantCulture));

    private static readonly Dictionary<string, int> Found = ((string[])["src", "tests"])
        .SelectMany(top => SourcesIn(Path.Combine(Repository.Root, top)))
        .ToDictionary(
            file => Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'),
            file => File.ReadLines(file).Count(line => line.Length > MaxColumns));

    [Fact]
    public void No_file_gains_a_long_line() => AssertNone(
        from file in Found
        where file.Value > Allowed.GetValueOrDefault(file.Key)
        select $"{file.Key} has {file.Value} long lines, and may have {Allowed.GetValueOrDefault(file.Key)}",
        $"Wrap at {MaxColumns} columns");

    [Fact]
    public void The_list_only_shrinks()
    {
        AssertNone(
            from file in Allowed
            where Found.GetValueOrDefault(file.Key) < Math.Max(file.Value, 1)
            select $"{file.Key} {Found.GetValueOrDefault(file.Key)}",
            "Lower these numbers in long-lines.txt. Remove a file without long lines, or correct its path");
        Assert.Equal(ExemptFiles, Allowed.Count);
    }

    private static void AssertNone(IEnumerable<string> files, string remedy) =>
        Assert.False(files.Any(), $"{remedy}:\n{string.Join('\n', files)}");

    private static IEnumerable<string> SourcesIn(string folder) => Directory.EnumerateDirectories(folder)
        .Where(child => Path.GetFileName(child) is not ("bin" or "obj" or "out" or "node_modules"))
        .SelectMany(SourcesIn)
        .Concat(Directory.EnumerateFiles(folder, "*.cs"));
}
