using Paxos.Actors.Storage;

namespace Paxos.Cli.Backups;

/// <summary>The reader of the standard output has ended early.</summary>
internal sealed class ClosedPipeException(Exception cause) : IOException("the reader has closed the pipe before the end.", cause);

/// <summary>Writes a backup to the standard output. It needs a draft, because a pipe cannot take back a broken copy.</summary>
internal sealed class OutputTarget : IBackupTarget
{
    private readonly Stream output;
    private bool isDelivering;

    /// <exception cref="UsageException">The output is a terminal or closed, or the temporary directory cannot be used.</exception>
    public OutputTarget(Surroundings process)
    {
        if (process.IsOutputTerminal)
            throw new UsageException("a backup is binary, and the standard output is a terminal. Redirect the output, or name a file.");
        output = process.Output == Console.Out ? StandardStream.OpenOutput() : process.OpenOutput();
        Draft = NamelessFile.Create();
    }

    public Stream Draft { get; }

    // A write to a full pipe ignores the token.
    public Task PublishAsync(CancellationToken ct) => Task.Run(Deliver, ct).WaitAsync(ct);

    public string Explain(Exception failure) =>
        isDelivering ? $"the standard output is incomplete: {failure.Message}" : new TemporaryFileException(failure).Message;

    public void Dispose() => Draft.Dispose();

    private void Deliver()
    {
        isDelivering = true;
        Draft.Position = 0;
        try
        {
            using (output)
                Draft.CopyTo(output);
        }
        catch (IOException e) when (StandardStream.IsBrokenPipe(e))
        {
            throw new ClosedPipeException(e);
        }
    }
}
