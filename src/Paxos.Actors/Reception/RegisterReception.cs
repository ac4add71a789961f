using Paxos.Actors.ClientWire;
using Paxos.Actors.Decisions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Users;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>Checks and begins the commands and queries that clients send for the registers.</summary>
internal sealed class RegisterReception(NodeContext node, IReadOnlyList<LogGroup> registers, IRegisterStore store, GatheredCalls gathered)
{
    public void BeginCommand(Proto.Call call, ReplyBox box, User? user)
    {
        var encoded = new Value(call.Command.Memory);
        var asked = RegisterCommand.Decode(encoded);
        if (asked.Problem is { } problem)
            throw new ArgumentException(problem);
        var command = RegisterAccess.Authorize(user, asked);
        if (!ReferenceEquals(command, asked))
            encoded = command.Encode();
        var only = node.Settings.KeyLayout.GroupOf(command);
        // Once a transaction is applied, its reply cannot be refused.
        if (box.IsFull && command is RegisterCommand.Transaction transaction && transaction.Steps.Any(step => step is RegisterCommand.Get))
            throw box.Refuse();
        var (key, isUrgent) = command.Submission(call.IdempotencyKey is "" ? null : call.IdempotencyKey);
        call.IdempotencyKey = key ?? "";
        var whole = gathered.NewCommand(call, registers[only ?? 0], encoded, box, user);
        if (command.OnlyReads)
            whole = whole with { Done = new CommandCall(call.Id, box) { Span = whole.Done.Span, OnlyReads = true } };
        if (command.NeededRules > 0)
            whole = whole with { NeededRules = command.NeededRules };
        if (isUrgent)
            whole = whole with { IsUrgent = true };
        if (only is { } index)
        {
            gathered.Add(registers[index], whole);
            return;
        }
        // The list is complete first, so that no group gets the command if another one is still starting.
        var parts = registers
            .Select(group => (
                Client: GatheredCalls.ClientOf(group),
                Origin: gathered.OriginOf(call, group),
                Done: new AwaitedCompletion(continuesInline: false)))
            .ToList();
        foreach (var (client, origin, done) in parts)
            gathered.Add(client, whole with { Done = done, Origin = origin });
        _ = whole.Done.FollowAsync(PartitionedCalls.CombineAsync(command, [.. parts.Select(part => part.Done.Task)]));
    }

    public void BeginQuery(Proto.Call call, ReplyBox box, User? user)
    {
        var decoded = RegisterQuery.Decode(new Value(call.Query.Memory));
        var key = decoded is RegisterQuery.Get one ? one.Key : ((RegisterQuery.Range)decoded).Prefix;
        CallerCheck.Demand(user, Access.Read, key, isPrefix: decoded is RegisterQuery.Range);
        if (decoded is RegisterQuery.Get get && GroupOf(get.Key) is var holder)
            gathered.Add(holder, new LogRead(new QueryCall(call.Id, box, Answering(holder, get)), call.IsLocal));
        else
            _ = box.AnswerAsync(call.Id, () => RangeAsync((RegisterQuery.Range)decoded, call.IsLocal));
    }

    private LogGroup GroupOf(string key) => InstanceName.Problem(key) is { } problem
        ? throw new ArgumentException(problem)
        : registers[node.Settings.KeyLayout.GroupOf(key)];

    private async Task<Proto.Reply> RangeAsync(RegisterQuery.Range range, bool isLocal)
    {
        var consistency = isLocal ? Consistency.Local : Consistency.Linearizable;
        var page = await store.RangeAsync(range.Prefix, range.After, range.Limit, consistency).ConfigureAwait(false);
        var rows = page.Items.Select(item => new RegisterRow(item.Key, item.Version, new Value(item.Value))
        {
            TtlMs = (ulong)(item.Ttl?.TotalMilliseconds ?? 0),
            Session = item.Session ?? 0,
        });
        // The store limits only the bytes of the values in a page. The keys count here too, because remoting drops a message that is larger
        // than a frame.
        var answer = range.Cut(page.Revision, rows, row => InstanceName.MaxBytes + (row.Session == 0 ? 0 : sizeof(ulong)));
        return RegisterReply.ToProto(answer with { Next = answer.Next ?? page.Next });
    }

    private static Func<IStateMachine, Proto.Reply> Answering(LogGroup group, RegisterQuery query) =>
        machine => RegisterReply.ToProto(((RegisterMachine)machine).Answer(query, group.Board.Time?.NowMs));
}
