namespace Paxos.Cli.Backups;

/// <summary>The destination of a backup. It gets no byte until a whole backup is checked. Disposal deletes the draft.</summary>
internal interface IBackupTarget : IDisposable
{
    /// <summary>A private file for the download. Each attempt begins it again.</summary>
    Stream Draft { get; }

    /// <summary>Delivers the checked draft.</summary>
    Task PublishAsync(CancellationToken ct);

    /// <summary>Returns the message for a failed write of the draft, or a failed delivery.</summary>
    string Explain(Exception failure);
}
