using System.CommandLine;
using System.Text;

namespace Paxos.Cli.Terminals;

/// <summary>The input and output of one command. No escape code passes <c>Output</c> or <c>Error</c>, whoever wrote the text.</summary>
internal sealed class Terminal : InvocationConfiguration
{
    public Terminal(string command, Surroundings process, ProgressLine progress)
    {
        Command = command;
        Process = process;
        Progress = progress;
        Output = new PrintableWriter(process.Output, progress);
        Error = new PrintableWriter(process.Error, progress);
        EnableDefaultExceptionHandler = false;
    }

    /// <summary>The program and the command, such as "paxos users add", for messages.</summary>
    public string Command { get; }

    public Surroundings Process { get; }

    public ProgressLine Progress { get; }

    /// <summary>True if the command changes a cluster or files.</summary>
    public bool IsWrite { get; init; }

    public static Terminal Of(ParseResult parsed) => (Terminal)parsed.InvocationConfiguration;

    public void Warn(string warning) => Error.WriteLine(Printable.Line($"{Command}: warning: {warning}"));

    /// <summary>Reports input that the command would ignore or have to guess. A read goes on after a warning.</summary>
    /// <exception cref="UsageException">The command writes.</exception>
    public void Doubt(string problem) => Warn(IsWrite ? throw new UsageException(problem) : problem);

    /// <summary>Prints a value and a line break. Only a terminal gets its control characters escaped.</summary>
    public void WriteValue(string value) => Progress.Write(() => Process.Output.WriteLine(Process.IsOutputTerminal ? Printable.Lines(value) : value));

    public void WriteRaw(byte[] value) => Progress.Write(() =>
    {
        using var output = Process.OpenOutput();
        output.Write(value);
    });

    /// <exception cref="UsageException">The input has more bytes.</exception>
    public async Task<byte[]> ReadInputAsync(int maxBytes, CancellationToken ct)
    {
        if (Process.IsInputTerminal)
            Progress.Dispose();
        await using var input = Process.OpenInput();
        var bytes = new byte[maxBytes + 1];
        var size = await input.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
        return size <= maxBytes
            ? bytes[..size]
            : throw new UsageException($"the standard input has more bytes than a value may have: the limit is {maxBytes}.");
    }

    private sealed class PrintableWriter(TextWriter target, ProgressLine progress) : TextWriter
    {
        public override Encoding Encoding => target.Encoding;

        public override void Write(char value) => Write(value.ToString());

        public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

        public override void Write(string? value) => progress.Write(() => target.Write(Printable.Lines(value ?? "")));

        public override void WriteLine() => WriteLine("");

        public override void WriteLine(string? value) => progress.Write(() => target.WriteLine(Printable.Lines(value ?? "")));

        public override void Flush() => target.Flush();
    }
}
