using Google.Protobuf;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Calls for the registers of a cluster of which the app is not a member.</summary>
internal sealed class RemoteRegisters(ClientCalls client) : IRegisterCalls
{
    public SessionContext Context => client.Sessions;

    public Task<Value> ApplyAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct, CallOptions options = default)
    {
        var call = new Proto.Call { Command = UnsafeByteOperations.UnsafeWrap(command.Encode().Bytes) };
        // These commands are safe to retry at another member.
        return command.IsUrgent
            ? client.SendAsync(call, isLimited: false, command.IsRenewal, ct)
            : client.ApplyAsync(call, idempotencyKey, options, ct);
    }

    public Task<ulong> RevokeAsync(ulong generation, CancellationToken ct) => client.RevokeAsync(machine: "", generation, ct);

    public async Task<RegisterAnswer> QueryAsync(RegisterQuery query, Consistency consistency, CancellationToken ct)
    {
        var call = new Proto.Call { Query = UnsafeByteOperations.UnsafeWrap(query.Encode().Bytes), IsLocal = consistency == Consistency.Local };
        return RegisterReply.FromProto(await client.ReadAsync(call, ct).ConfigureAwait(false));
    }

    public Task<IReadOnlyList<ListedSession>> ListSessionsAsync(ulong after, int limit, CancellationToken ct) => throw OnlyOnMember();

    public Task<IReadOnlyList<ulong>> FindSessionsAsync(string user, Func<string, bool> matches, CancellationToken ct) =>
        throw OnlyOnMember();

    public IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, ulong? after, WatchMode mode, CancellationToken ct) =>
        new RemoteWatch<RegisterEvent>(client, client.IdleWatchesOf(machine: ""), CallFor, WatchFormat.ToRegisterEvent)
            .RunAsync(keyOrPrefix, isPrefix, after, mode, ct);

    public WatchSource? SourceOf(string keyOrPrefix, bool isPrefix) => client.SourceOf(keyOrPrefix, isPrefix);

    private static NotSupportedException OnlyOnMember() => new("Only a member can list sessions.");

    private static Proto.Call CallFor(Proto.WatchNext next) => new() { Watch = next };
}

/// <summary>Calls for a state machine of a cluster of which the app is not a member.</summary>
internal sealed class RemoteMachine(ClientCalls client, string name) : IMachineCalls
{
    public Task<Value> ApplyAsync(Value command, string? idempotencyKey, CancellationToken ct, CallOptions options = default)
    {
        var call = new Proto.Call { MachineCommand = ToProto(command) };
        return options.IsRenewal
            ? client.SendAsync(call, isLimited: false, isRenewal: true, ct)
            : client.ApplyAsync(call, idempotencyKey, options, ct);
    }

    public Task<ulong> RevokeAsync(ulong generation, CancellationToken ct) => client.RevokeAsync(name, generation, ct);

    public Task<Value> QueryAsync(Value question, bool isLocal, CancellationToken ct) =>
        client.QueryAsync(new Proto.Call { MachineQuery = ToProto(question), IsLocal = isLocal }, ct);

    public IAsyncEnumerable<TopicEvent> WatchAsync(
        string topicOrPrefix, bool isPrefix, ulong? after, CancellationToken ct, WatchMode mode = default) =>
        new RemoteWatch<TopicEvent>(client, client.IdleWatchesOf(name), CallFor, WatchFormat.ToTopicEvent)
            .RunAsync(topicOrPrefix, isPrefix, after, mode, ct);

    public WatchSource? Source => client.SourceOf(name);

    public SessionContext Sessions => client.Sessions;

    public SessionKeeper Keeper => LazyInitializer.EnsureInitialized(ref field, () => new SessionKeeper(this));

    public Task<Value> SendAsync(Command command, CancellationToken ct) => client.SendAsync(
        new Proto.Call { SessionCommand = ToProto(command.Encode()) },
        isLimited: command is Command.Apply,
        isRenewal: command is Command.KeepAlive or Command.KeepAllAlive,
        ct);

    private Proto.Call CallFor(Proto.WatchNext next) => new() { MachineWatch = new Proto.MachineWatch { Machine = name, Next = next } };

    private Proto.OfMachine ToProto(Value content) => new() { Machine = name, Content = UnsafeByteOperations.UnsafeWrap(content.Bytes) };
}
