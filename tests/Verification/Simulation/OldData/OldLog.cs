using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Histories;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Fills the journals of the first group as a leader of an earlier release left them, and shows each step to the invariants. A quorum holds
/// the acknowledged entries. Any voters hold the later ones, which may be chosen or not.
/// </summary>
internal sealed class OldLog(OldDataOptions options, LogSimulation world)
{
    // From these rules on, a leader writes its settings together with the rules.
    private const ulong FirstRulesWithSettings = 10;

    private readonly Random random = world.Random;
    private readonly Dictionary<ulong, Entry> entries = [];

    // Gives the results that the old leader has sent to its callers.
    private readonly Replica replica = new(new RegisterMachine(), world.Options.Sessions);

    // The leader comes first, and the first voters are its quorum.
    private SimulatedNode[] voters = [];

    // Each voter holds all entries up to this slot.
    private ulong[] heldThrough = [];
    private Ballot ballot;
    private ulong chosenThrough;
    private ulong session;
    private ulong sequence;

    public void Write()
    {
        Elect();
        Acknowledge(Entry.NoOp);
        // Founders that name no rules have raised them later.
        if (options.FirstRules == 0)
            WriteCommands();
        if (options.Rules > 0)
            Acknowledge(BatchOf(Upgrade()));
        WriteCommands();
        if (options.ChangesVoters && !world.Options.Heals && world.Configuration.Voters.Length > 1)
        {
            Propose(Entry.Of(ChangeVoters()), holds: _ => random.Next(4) > 0);
        }
        else
        {
            for (var count = random.Next(1, Math.Min(world.Options.Log.Window, 4) + 1); count > 0; count--)
                Propose(BatchOf(DrawCommand(out _)), holds: _ => random.Next(4) == 0);
        }
        chosenThrough = world.Invariants.ChosenThrough;
    }

    public bool Has(ulong slot, Entry entry) => entries.TryGetValue(slot, out var old) && old == entry;

    /// <summary>Called when the first node applies a slot.</summary>
    public void Applied(ulong slot, Entry entry)
    {
        if (slot > chosenThrough && entries.ContainsKey(slot))
            world.Marks.Hit(Has(slot, entry) ? OldDataMarks.EntryChosenLate : OldDataMarks.EntryReplaced);
    }

    private void Elect()
    {
        voters = [.. world.Nodes.Where(node => world.Configuration.Voters.Contains(node.Self))];
        random.Shuffle(voters);
        heldThrough = new ulong[voters.Length];
        ballot = new Ballot((ulong)random.Next(1, 4), voters[0].Id);
        if (world.Protocol.Leading != world.Protocol.Storing)
            voters[0].Log.Leading.Inherit(new RoundsReserved(ballot.Round));
        foreach (var voter in voters)
            voter.Log.Storing.Inherit(world.Tested.SupportOf(ballot));
    }

    private Command[] Upgrade() => options.Rules < FirstRulesWithSettings
        ? [new Command.UseRules(options.Rules)]
        : [new Command.UseRules(options.Rules), new Command.UseSettings(new ReplicatedSettings(world.Options.Sessions))];

    private void WriteCommands()
    {
        var timeoutMs = (ulong)random.Next(2) * world.Options.Sessions.SessionTimeoutMs * 2;
        var opened = new CanonicalReader(Acknowledge(BatchOf(new Command.Open(world.NextId(), timeoutMs)))[0].Bytes.Span);
        (session, sequence) = (opened.Number(), 0);
        for (var count = random.Next(1, 6); count > 0; count--)
        {
            var command = DrawCommand(out var operation);
            // A client may have sent its command twice.
            var results = Acknowledge(random.Next(4) == 0 ? BatchOf(command, command) : BatchOf(command));
            world.History.Return(operation, results[0]);
        }
    }

    // The apps begin with the same keys. The session has at most one command in flight.
    private Command DrawCommand(out RegisterOperation operation)
    {
        var ttlMs = random.Next(4) == 0 ? (ulong?)random.Next(20, 600) : null;
        var key = ttlMs is not null ? Text($"{MachineChecker.Expiring}{ttlMs}/old") : Text($"r{random.Next(2)}/0");
        operation = world.History.Begin(key, RegisterAction.Put);
        var put = new RegisterCommand.Put(key, Value.FromUtf8(operation.Value!), null, ttlMs).Encode();
        if (random.Next(2) == 0 || replica.AppliedSlot < (ulong)entries.Count)
            return new Command.Keyed(Text($"key {operation.Number}"), put);
        sequence++;
        return new Command.Apply(session, sequence, AcknowledgedThrough: sequence - 1, put);
    }

    private Configuration ChangeVoters()
    {
        var genesis = world.Configuration;
        var next = genesis.Learners is [var learner, ..] ? genesis.Promote(learner.Id) : genesis.Remove(random.GetItems(voters, 1)[0].Id);
        world.Administrator.RequestedEarlier(next);
        return next;
    }

    private Entry BatchOf(params Command[] commands)
    {
        var encoded = new EquatableArray<Value>([.. commands.Select(command => command.Encode())]);
        world.Invariants.Submitted(encoded);
        return Entry.Of(new Batch(ballot, 0, 0, encoded));
    }

    // Returns the results of the commands. A leader changes the voters only if enough of them have caught up.
    private List<Value> Acknowledge(Entry entry)
    {
        Propose(entry, holds: voter => voter < world.Configuration.Rule.Phase2 || options.ChangesVoters || random.Next(8) > 0);
        var effects = new Effects();
        replica.Apply(replica.AppliedSlot + 1, entry, effects);
        return [.. effects.OfType<Completed>().Select(completed => completed.Result.Value)];
    }

    private void Propose(Entry entry, Func<int, bool> holds)
    {
        var (slot, leader) = ((ulong)entries.Count + 1, voters[0].Log.Leading);
        entries.Add(slot, entry);
        if (world.Tested.ProposalOf(ballot, slot, entry, replica.AppliedSlot) is { } proposal)
            world.Invariants.Sent(leader.Place, leader.Member, leader.Life, leader.Member.Id, proposal);
        for (var voter = 0; voter < voters.Length; voter++)
        {
            var isNext = heldThrough[voter] == slot - 1;
            if (voter > 0 && !(holds(voter) && (isNext || world.Tested.HasLateEntries)))
                continue;
            var known = Math.Min(heldThrough[voter], replica.AppliedSlot);
            voters[voter].Log.Storing.Inherit(world.Tested.RecordOf(ballot, slot, entry, known));
            if (isNext)
                heldThrough[voter] = slot;
        }
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
