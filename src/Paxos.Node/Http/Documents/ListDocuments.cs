using Paxos.Actors.Users;

namespace Paxos.Node.Http;

/// <param name="Protocol"><c>paxos</c> or <c>raft</c>. Null: the scenario is about one decision.</param>
/// <param name="Protocols">All protocols that can play the scenario.</param>
/// <param name="HasWhatIf">There is also a recorded run of a protocol with a mistake.</param>
internal sealed record ScenarioDocument(string Name, string Title, string? Protocol, IReadOnlyList<string> Protocols, bool HasWhatIf);

internal sealed record ScenariosDocument(IReadOnlyList<ScenarioDocument> Items);

/// <param name="User">Null: the cluster has no users.</param>
internal sealed record CallerDocument(User? User);

/// <param name="Data">In base64. Null: it was created without data.</param>
/// <param name="Children">The names of the first children after the one in the request.</param>
/// <param name="Next">The value of <c>after</c> for the next children. Null: these are the last ones.</param>
internal sealed record ZNodeDocument(
    string Path, ReadOnlyMemory<byte>? Data, int Version, bool IsEphemeral, IReadOnlyList<string> Children, string? Next);
