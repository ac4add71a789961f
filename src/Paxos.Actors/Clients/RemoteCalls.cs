using System.Runtime.CompilerServices;
using Google.Protobuf;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Calls for the registers of a cluster of which the app is not a member.</summary>
internal sealed class RemoteRegisters(ClientCalls client) : IRegisterCalls
{
    private readonly RemoteWatches watches = new(client);

    public SessionContext Context => client.Sessions;

    public Task<Value> ApplyAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct, CallOptions options = default)
    {
        var call = new Proto.Call { Command = UnsafeByteOperations.UnsafeWrap(command.Encode().Bytes) };
        // These commands are safe to retry at another member.
        return command.IsUrgent
            ? client.SendAsync(call, isLimited: false, isRenewal: command is RegisterCommand.RenewSession, ct)
            : client.ApplyAsync(call, idempotencyKey, options.Generation, ct);
    }

    public Task<ulong> RevokeAsync(ulong generation, CancellationToken ct) => client.RevokeAsync(machine: "", generation, ct);

    public async Task<RegisterAnswer> QueryAsync(RegisterQuery query, Consistency consistency, CancellationToken ct)
    {
        var call = new Proto.Call { Query = UnsafeByteOperations.UnsafeWrap(query.Encode().Bytes), IsLocal = consistency == Consistency.Local };
        return RegisterReply.FromProto(await client.ReadAsync(call, ct).ConfigureAwait(false));
    }

    public IAsyncEnumerable<RegisterEvent> WatchAsync(string keyOrPrefix, bool isPrefix, ulong? after, CancellationToken ct) =>
        watches.WatchAsync(next => new Proto.Call { Watch = next }, keyOrPrefix, isPrefix, after, ct).ConvertAsync(WatchFormat.ToRegisterEvent, ct);
}

/// <summary>Calls for a state machine of a cluster of which the app is not a member.</summary>
internal sealed class RemoteMachine(ClientCalls client, string name) : IMachineCalls
{
    private readonly RemoteWatches watches = new(client);

    public Task<Value> ApplyAsync(Value command, string? idempotencyKey, CancellationToken ct, CallOptions options = default)
    {
        var call = new Proto.Call { MachineCommand = ToProto(command) };
        return options.IsRenewal
            ? client.SendAsync(call, isLimited: false, isRenewal: true, ct)
            : client.ApplyAsync(call, idempotencyKey, options.Generation, ct);
    }

    public Task<ulong> RevokeAsync(ulong generation, CancellationToken ct) => client.RevokeAsync(name, generation, ct);

    public Task<Value> QueryAsync(Value question, bool isLocal, CancellationToken ct) =>
        client.QueryAsync(new Proto.Call { MachineQuery = ToProto(question), IsLocal = isLocal }, ct);

    public IAsyncEnumerable<TopicEvent> WatchAsync(string topicOrPrefix, bool isPrefix, ulong? after, CancellationToken ct) =>
        watches.WatchAsync(next => new Proto.Call { MachineWatch = new Proto.MachineWatch { Machine = name, Next = next } }, topicOrPrefix, isPrefix, after, ct)
            .ConvertAsync(WatchFormat.ToTopicEvent, ct);

    public SessionContext Sessions => client.Sessions;

    public IMachineCalls InThisCluster() => new RemoteMachine(client.InThisCluster(), name);

    public Task<Value> SendAsync(Command command, CancellationToken ct) => client.SendAsync(
        new Proto.Call { SessionCommand = ToProto(command.Encode()) },
        isLimited: command is Command.Apply,
        isRenewal: command is Command.KeepAlive,
        ct);

    private Proto.OfMachine ToProto(Value content) => new() { Machine = name, Content = UnsafeByteOperations.UnsafeWrap(content.Bytes) };
}

/// <summary>Watches at one member after another. No event is missing or repeated.</summary>
internal sealed class RemoteWatches(ClientCalls client)
{
    private static readonly TimeSpan PauseBeforeReopening = TimeSpan.FromMilliseconds(100);

    private readonly Platform platform = client.Sessions.Platform;

    /// <param name="ask">Makes the call that asks for the next events.</param>
    public async IAsyncEnumerable<Proto.WatchEvent> WatchAsync(
        Func<Proto.WatchNext, Proto.Call> ask, string keyOrPrefix, bool isPrefix, ulong? after, [EnumeratorCancellation] CancellationToken ct)
    {
        var position = new WatchPosition(after, isPrefix);
        var since = platform.Time.GetTimestamp();
        var bound = client.InThisCluster();
        while (true)
        {
            // Revisions of one cluster mean nothing in another, so the watch begins with a reset there.
            if (bound.Sessions.ClusterLeft().IsCancellationRequested)
                (bound, position, since) = (client.InThisCluster(), new WatchPosition(null, isPrefix), platform.Time.GetTimestamp());
            var next = new Proto.WatchNext { Id = (ulong)platform.Random.NextInt64(), Key = keyOrPrefix, IsPrefix = isPrefix };
            if (position.Reopen() is { } from)
                (next.HasAfter, next.After) = (true, from);
            while (await NextAsync(bound, ask(next), since, ct).ConfigureAwait(false) is { } page)
            {
                since = platform.Time.GetTimestamp();
                var isBehind = false;
                foreach (var @event in page.Items)
                {
                    isBehind = position.IsBehind(@event);
                    if (isBehind)
                        break;
                    if (position.Take(@event))
                        yield return @event;
                }
                if (isBehind)
                {
                    await Task.Delay(PauseBeforeReopening, platform.Time, ct).ConfigureAwait(false);
                    break;
                }
                next = next.Clone();
                next.Page++;
            }
        }
    }

    // Null: the watch begins again, at this member or at another one.
    private async Task<Proto.WatchPage?> NextAsync(ClientCalls bound, Proto.Call next, long since, CancellationToken ct)
    {
        try
        {
            return (await bound.CallAsync(next, mayRepeat: false, ct).ConfigureAwait(false)).Events;
        }
        catch (WatchLostException)
        {
            return null;
        }
        catch (Exception e) when ((e is NotAppliedException { Reason: not NotAppliedReason.Forbidden } or OutcomeUnknownException) && platform.Time.GetElapsedTime(since) < client.Patience)
        {
            await Task.Delay(PauseBeforeReopening, platform.Time, ct).ConfigureAwait(false);
            return null;
        }
    }
}
