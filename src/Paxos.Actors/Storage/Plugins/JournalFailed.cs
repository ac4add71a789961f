namespace Paxos.Actors.Storage;

/// <summary>Published on the event stream when a role could not read or write its journal. The role tries again.</summary>
internal sealed record JournalFailed(string Journal, Exception Cause)
{
    public string Message => StorageFault.IsDiskFull(Cause)
        ? $"The journal {Journal} cannot be written, because the disk is full. Free some space and try again."
        : $"The journal {Journal} cannot be used: {Cause.Message}";
}
