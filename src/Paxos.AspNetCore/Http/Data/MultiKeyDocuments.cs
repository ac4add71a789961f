namespace Paxos.AspNetCore.Http;

/// <param name="Deleted">The number of registers or fencing tokens.</param>
internal sealed record DeletedDocument(long Deleted);

internal sealed record SessionDocument(ulong Id);
