using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>What a fault does to the messages from some processes to others.</summary>
internal enum LinkFault
{
    Cut,

    /// <summary>Only heartbeats pass, as behind a router that drops large packets.</summary>
    OnlyHeartbeats,
    Lossy,
    Jitter,
    Late,
    Slow,
}

/// <summary>Applies the faults of the links to each message.</summary>
internal sealed class UnreliableNetwork(World world, VirtualRun run, VirtualNetwork network) : INetworkFaults
{
    private const double SlowBytesPerSecond = 2000;

    private readonly SeededRandom random = world.Random.Fork();
    private readonly List<Rule> rules = [];

    /// <summary>Begins a fault on the links that match, and returns the action that ends it.</summary>
    public Action Begin(LinkFault fault, Func<string, string, bool> matches)
    {
        var rule = new Rule(fault, matches);
        rules.Add(rule);
        return () => rules.Remove(rule);
    }

    public bool IsCut(string from, string to) => rules.Exists(rule => rule.Fault == LinkFault.Cut && rule.Matches(from, to));

    public TimeSpan DelayOf(string from, string to) =>
        rules.Exists(rule => rule.Fault == LinkFault.Late && rule.Matches(from, to)) ? random.Between(World.Seconds(1), World.Seconds(4)) : TimeSpan.Zero;

    public bool Route(NodeEnvelope envelope)
    {
        var (from, to, delay) = (envelope.From.Id.ToString(), envelope.To.Id.ToString(), TimeSpan.Zero);
        foreach (var rule in rules)
        {
            if (from == to || !rule.Matches(from, to))
                continue;
            if (IsLost(rule.Fault, envelope.Message))
                return false;
            delay += DelayOf(rule.Fault, envelope);
            // ITransport must not repeat these.
            if (rule.Fault == LinkFault.Jitter && envelope.Message is not (Submit or ConfirmRead or Reconfigure or Refused) && random.Chance(0.1))
            {
                world.Count(Rare.Duplicated);
                Carry(envelope, random.Between(TimeSpan.Zero, World.Seconds(1)));
            }
        }

        Carry(envelope, delay);
        return true;
    }

    private static bool IsHeartbeat(Message message) => message is Heartbeat or Ping or Pong;

    private bool IsLost(LinkFault fault, Message message)
    {
        var isLost = fault == LinkFault.Cut || (fault == LinkFault.OnlyHeartbeats && !IsHeartbeat(message)) || (fault == LinkFault.Lossy && random.Chance(0.2));
        world.Count(fault == LinkFault.Lossy ? Rare.Lost : Rare.Cut, isLost);
        return isLost;
    }

    private TimeSpan DelayOf(LinkFault fault, NodeEnvelope envelope)
    {
        switch (fault)
        {
            case LinkFault.Jitter:
                return random.Between(TimeSpan.Zero, World.Seconds(0.15));
            case LinkFault.Late when !IsHeartbeat(envelope.Message):
                world.Count(Rare.Late);
                return random.Between(World.Seconds(1), World.Seconds(4));
            case LinkFault.Slow when !IsHeartbeat(envelope.Message):
                world.Count(Rare.SlowLink, envelope.Message is SnapshotChunk);
                return World.Seconds(Math.Min(0.4, EnvelopeFormat.ToProto(envelope).CalculateSize() / SlowBytesPerSecond));
            default:
                return TimeSpan.Zero;
        }
    }

    private void Carry(NodeEnvelope envelope, TimeSpan delay)
    {
        if (delay == TimeSpan.Zero)
            network.Carry(envelope);
        else
            run.Loop.Outside.Clock.After(delay, () => network.Carry(envelope));
    }

    private sealed class Rule(LinkFault fault, Func<string, string, bool> matches)
    {
        public LinkFault Fault => fault;

        public bool Matches(string from, string to) => matches(from, to);
    }
}
