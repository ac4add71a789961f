using System.Collections;

namespace Paxos.Cli.Terminals;

/// <summary>What the CLI gets from its process, apart from the arguments. The defaults are those of a script without input.</summary>
internal sealed record Surroundings(TextWriter Output, TextWriter Error)
{
    public IDictionary Variables { get; init; } = new Hashtable();

    public Func<Stream> OpenInput { get; init; } = () => Stream.Null;

    public Func<Stream> OpenOutput { get; init; } = () => Stream.Null;

    public bool IsInputTerminal { get; init; }

    public bool IsOutputTerminal { get; init; }

    public bool IsErrorTerminal { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public static Surroundings OfProcess() => new(StandardStream.IsOutputClosed ? new ClosedOutput() : Console.Out, Console.Error)
    {
        Variables = Environment.GetEnvironmentVariables(),
        OpenInput = StandardStream.OpenInput,
        OpenOutput = StandardStream.IsOutputClosed ? StandardStream.OpenOutput : Console.OpenStandardOutput,
        IsInputTerminal = !Console.IsInputRedirected,
        IsOutputTerminal = !Console.IsOutputRedirected,
        IsErrorTerminal = !Console.IsErrorRedirected,
    };
}
