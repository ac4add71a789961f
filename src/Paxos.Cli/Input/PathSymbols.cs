using System.CommandLine;
using System.CommandLine.Parsing;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Cli.Input;

/// <summary>An option whose value is a path. No shell expands the tilde in <c>--data=~/paxos</c>, so this class does.</summary>
internal sealed class PathOption : Option<string>
{
    public PathOption(string name)
        : base(name) => CustomParser = result => Paths.Parse(name, result);
}

/// <summary>An argument that is a path.</summary>
internal sealed class PathArgument : Argument<string>
{
    public PathArgument(string name)
        : base(name) => CustomParser = result => Paths.Parse(name, result);
}

/// <summary>An argument that is a path, or <c>-</c> for the standard input or output.</summary>
internal sealed class StreamArgument : Argument<string>
{
    public StreamArgument(string name)
        : base(name) => CustomParser = result => Paths.Parse(name, result);

    /// <summary>Returns the path, or null for the standard stream.</summary>
    public string? ReadPath(ParseResult parsed) => parsed.GetResult(this)!.Tokens[0].Value is not Paths.StandardStream and var typed
        ? Paths.Resolve(typed, Terminal.Of(parsed).Doubt)
        : null;
}

internal static class Paths
{
    public const string StandardStream = "-";

    /// <exception cref="UsageException">The path has two meanings.</exception>
    public static string Resolve(string typed, Action<string> doubt)
    {
        DoubtDash(typed, doubt);
        return TypedPath.WhyAmbiguous(typed, Path.Exists) is { } why ? throw new UsageException($"{why}.") : SettingText.Path(typed);
    }

    public static void DoubtDash(string typed, Action<string> doubt)
    {
        if (typed == StandardStream)
            doubt("'-' does not mean the standard input or output here. For a file of that name, write ./-.");
    }

    /// <summary>Checks the directory of a new file, before the command does work whose result it could not save.</summary>
    /// <exception cref="UsageException">The path names a directory, or its directory is missing.</exception>
    public static void CheckNewFile(string source, string? path)
    {
        if (path is null)
            return;
        if (Directory.Exists(path) || Path.EndsInDirectorySeparator(path))
            throw new UsageException($"{source}: '{path}' is a directory. Name a file.");
        if (Path.GetDirectoryName(path) is { Length: > 0 } directory && !Directory.Exists(directory))
            throw new UsageException($"{source}: there is no directory '{directory}'.");
    }

    // A parser has no output, so DoubtfulInput checks for a dash.
    internal static string Parse(string name, ArgumentResult result)
    {
        var typed = result.Tokens[0].Value;
        var path = SettingText.Path(typed);
        if (TypedPath.WhyAmbiguous(typed, Path.Exists) is { } why)
            result.AddError($"{name}: {why}.");
        else if (string.IsNullOrWhiteSpace(path))
            result.AddError($"{name}: the path is empty.");
        else if (path.Contains('\0'))
            result.AddError($"{name}: the path has a null character.");
        return path;
    }
}
