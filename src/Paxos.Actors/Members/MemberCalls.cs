using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Transport;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors.Members;

internal sealed record ChangeCall(MemberChange Change, TaskCompletionSource<ConfigurationStatus> Done) : INoSerializationVerificationNeeded;

internal sealed record TransferCall(NodeId To, TaskCompletionSource Done) : INoSerializationVerificationNeeded;

internal sealed record PauseCall(bool IsPaused, TaskCompletionSource Done) : INoSerializationVerificationNeeded;

internal sealed class MemberCalls(ActorSystem system, IActorRef endpoint, PaxosSettings settings, StatusBoard board) : IMembers
{
    public async Task<bool> FoundAsync(CancellationToken ct = default)
    {
        ct.ThrowIfCancellationRequested();
        NodeEnd.ThrowIfEnded(board.Ended);
        // The formation of such a node may have stopped.
        if (board.Refusal is (NotAppliedReason.NotMember, var why))
            throw new NotAppliedException(NotAppliedReason.NotMember, why);
        var within = TimerLimits.Clamp(TimerLimits.Clamp(settings.FoundAfter) + settings.OperationTimeout, TimerLimits.Delay / 2);
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var call = new FoundCall(settings.Platform.NowMs + (long)within.TotalMilliseconds, done, ct);
        await AskAsync(call, done.Task, ct, within).ConfigureAwait(false);
        return await done.Task.ConfigureAwait(false);
    }

    public Task<ConfigurationStatus> AddAsync(string node, string? address = null, CancellationToken ct = default) =>
        ChangeAsync(new MemberChange.Add(IdOf(node), Checked(address)), ct);

    public Task<ConfigurationStatus> RemoveAsync(string node, CancellationToken ct = default) =>
        ChangeAsync(new MemberChange.Remove(IdOf(node)), ct);

    public Task<ConfigurationStatus> PromoteAsync(string node, CancellationToken ct = default) =>
        ChangeAsync(new MemberChange.Promote(IdOf(node)), ct);

    public Task<ConfigurationStatus> ReplaceAsync(string node, string? address = null, CancellationToken ct = default) =>
        ChangeAsync(new MemberChange.Replace(IdOf(node), Checked(address)), ct);

    public Task TransferLeadershipAsync(string node, CancellationToken ct = default)
    {
        var id = IdOf(node);
        return CallAsync(done => new TransferCall(id, done), ct);
    }

    public Task PauseHealingAsync(CancellationToken ct = default) => CallAsync(done => new PauseCall(IsPaused: true, done), ct);

    public Task ResumeHealingAsync(CancellationToken ct = default) => CallAsync(done => new PauseCall(IsPaused: false, done), ct);

    private async Task CallAsync(Func<TaskCompletionSource, object> call, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await AskAsync(call(done), done.Task, ct).ConfigureAwait(false);
    }

    public async Task<ConfigurationStatus> ChangeAsync(MemberChange change, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var done = new TaskCompletionSource<ConfigurationStatus>(TaskCreationOptions.RunContinuationsAsynchronously);
        await AskAsync(new ChangeCall(change, done), done.Task, ct).ConfigureAwait(false);
        return await done.Task.ConfigureAwait(false);
    }

    private async Task AskAsync(object call, Task done, CancellationToken ct, TimeSpan? within = null)
    {
        NodeEnd.ThrowIfEnded(board.Ended);
        endpoint.Tell(call);
        if (!await board.IsAnsweredAsync(done, (within ?? settings.OperationTimeout) * 2, ct).ConfigureAwait(false))
            throw NodeEnd.NoAnswer(changes: true, board.Ended);
        await done.ConfigureAwait(false);
    }

    private static NodeId IdOf(string node) => NodeId.IsValid(node)
        ? new NodeId(node)
        : throw new ArgumentException($"'{node}' is not a node id: 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .", nameof(node));

    private string? Checked(string? address) => address is null || AkkaTransport.AddressIn(system, address) is not null
        ? address
        : throw new ArgumentException($"'{address}' is not an address. Use the form HOST:PORT.", nameof(address));
}
