namespace Paxos.Conventions.Tests;

/// <summary>C# files keep the limit of .editorconfig, except those in long-lines.txt. A listed file that moves keeps its place.</summary>
public sealed class LineLengthTests
{
    private const int MaxColumns = 140;

    // This number may only go down.
    private const int ExemptFiles = 716;

    private static readonly string[] Exempt =
        File.ReadAllLines(Path.Combine(Repository.Root, "tests/Unit/Paxos.Conventions.Tests/long-lines.txt"));

    private static readonly string[] WithLongLines =
    [
        .. from top in (string[])["src", "tests"]
           from file in SourcesIn(Path.Combine(Repository.Root, top))
           where File.ReadLines(file).Any(line => line.Length > MaxColumns)
           select Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'),
    ];

    [Fact]
    public void Only_listed_files_have_long_lines() => AssertNone(WithLongLines.Except(Exempt), $"Wrap at {MaxColumns} columns");

    [Fact]
    public void The_list_only_shrinks()
    {
        AssertNone(Exempt.Except(WithLongLines), "Remove from long-lines.txt, or correct the path");
        Assert.Equal(ExemptFiles, Exempt.Length);
    }

    private static void AssertNone(IEnumerable<string> files, string remedy) =>
        Assert.False(files.Any(), $"{remedy}:\n{string.Join('\n', files)}");

    private static IEnumerable<string> SourcesIn(string folder) => Directory.EnumerateDirectories(folder)
        .Where(child => Path.GetFileName(child) is not ("bin" or "obj" or "out" or "node_modules"))
        .SelectMany(SourcesIn)
        .Concat(Directory.EnumerateFiles(folder, "*.cs"));
}
