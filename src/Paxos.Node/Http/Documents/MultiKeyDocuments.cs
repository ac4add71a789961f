using System.Text.Json.Serialization;
using Paxos.Actors.Registers;

namespace Paxos.Node.Http;

/// <param name="Deleted">The number of registers or fencing tokens.</param>
internal sealed record DeletedDocument(long Deleted);

internal sealed record SessionDocument(ulong Id);

/// <param name="Warnings">Also in the headers, which curl does not show.</param>
internal sealed record TransactionAnswer(
    bool Succeeded,
    ulong Revision,
    IReadOnlyList<RegisterStepResult> Results,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Warnings);
