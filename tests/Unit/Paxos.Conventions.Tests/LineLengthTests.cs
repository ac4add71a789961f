using System.Globalization;

namespace Paxos.Conventions.Tests;

/// <summary>
/// C# files keep the limit of .editorconfig. long-lines.txt lists the older files that do not, each with the number of long lines
/// that it may have. A listed file that moves keeps its place.
/// </summary>
public sealed class LineLengthTests
{
    private const int MaxColumns = 140;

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
    public void No_file_gains_a_long_line()
    {
        var gained =
            from file in Found
            where file.Value > Allowed.GetValueOrDefault(file.Key)
            select $"{file.Key} has {file.Value} long lines, and may have {Allowed.GetValueOrDefault(file.Key)}";

        Assert.False(gained.Any(), $"Wrap at {MaxColumns} columns:\n{string.Join('\n', gained)}");
    }

    private static IEnumerable<string> SourcesIn(string folder) => Directory.EnumerateDirectories(folder)
        .Where(child => Path.GetFileName(child) is not ("bin" or "obj" or "out" or "node_modules"))
        .SelectMany(SourcesIn)
        .Concat(Directory.EnumerateFiles(folder, "*.cs"));
}
