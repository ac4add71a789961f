using Akka.Actor;
using Google.Protobuf;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Wire;
using Paxos.Protocol.Registers;
using Paxos.Remoting;
using Paxos.TestKit.Clusters;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

/// <summary>
/// A member whose answers the spec decides. It runs as an app of a cluster whose nodes stay down, so the app's own client reaches nobody.
/// </summary>
internal sealed class FakeMember
{
    private static readonly ByteString Done = ByteString.CopyFrom(new RegisterResult(true, true, 1).Encode().Bytes.Span);

    private readonly ActorSystem system;
    private IActorRef receptionist;
    private Heard? last;

    public FakeMember(SimulatedCluster cluster, string name)
    {
        Name = name;
        cluster.StartApp(name);
        system = cluster.System(name);
        receptionist = Begin();
    }

    public string Name { get; }

    public string Address => $"akka.tcp://app@{Name}:1";

    public List<Proto.Call> Got { get; } = [];

    public Proto.Calls? LastWithCalls { get; private set; }

    public ulong Messages => last?.Message ?? 0;

    public List<ulong> EndedWatches { get; } = [];

    public int Pings { get; private set; }

    /// <summary>Returns the reply to a call, or null to leave the call open.</summary>
    public Func<Proto.Call, Proto.Reply?> Answer { get; set; } = Succeed;

    public string Leader { get; set; } = "";

    /// <summary>The clock in the answers to pings.</summary>
    public ulong ClockMs { get; set; }

    /// <summary>The address that the member reports as the target of each ping. Empty: it reports none.</summary>
    public string ReachedAt { get; set; } = "";

    /// <summary>The name of its cluster. Empty: it sends none, like release 0.2.0.</summary>
    public string Cluster { get; set; } = "paxos";

    public ulong Rules { get; set; } = Protocol.Log.LogRules.Oldest;

    public Protocol.Lineage Lineage { get; set; } = new(1, 0);

    public bool IsServing { get; set; } = true;

    /// <summary>What it reports for each service.</summary>
    public Proto.Fitness Fitness { get; set; } = Proto.Fitness.Serves;

    /// <summary>The time that it takes to answer a ping.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>True: the member does not answer pings.</summary>
    public bool IsSilent { get; set; }

    public static Proto.Reply Succeed(Proto.Call call) => new() { Id = call.Id, Result = Done };

    public void Clear() => Got.Clear();

    /// <summary>Starts an actor system that forwards messages to this member, and returns that system's address.</summary>
    /// <remarks>This simulates a member that is reachable by both its host name and its IP address.</remarks>
    public string AddAddress(SimulatedCluster cluster, string name)
    {
        cluster.StartApp(name);
        cluster.System(name).ActorOf(
            LocalProps.Create(() => new Forwarder($"{Address}/user/{CallContract.Receptionist}")), CallContract.Receptionist);
        return $"akka.tcp://app@{name}:1";
    }

    /// <summary>Replaces the receptionist, and keeps the connections.</summary>
    public async Task BeginAgainAsync(Func<Proto.Call, Proto.Reply?> answer)
    {
        system.Stop(receptionist);
        // The name is free when the parent has handled the stop.
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(1));
        Answer = answer;
        receptionist = Begin();
    }

    /// <summary>Sends replies to the last caller, without a message from it.</summary>
    public void Say(Proto.Reply[] replies, ulong? caller = null) => last!.Caller.Tell(
        new Replies(new Proto.Replies { Caller = caller ?? last.Number, IsServing = true, Taken = last.Message, Items = { replies } }),
        receptionist);

    private IActorRef Begin() => system.ActorOf(LocalProps.Create(() => new FakeReceptionist(this)), CallContract.Receptionist);

    private sealed record Heard(IActorRef Caller, ulong Number, ulong Message);

    private sealed class Forwarder(string path) : UntypedActor
    {
        protected override void OnReceive(object message) => Context.ActorSelection(path).Tell(message, Sender);
    }

    private sealed class FakeReceptionist(FakeMember member) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is not Calls { Content: var calls })
                return;
            member.last = new Heard(Sender, calls.Caller, Math.Max(calls.Number, member.Messages));
            var replies = new Proto.Replies { Caller = calls.Caller, IsServing = member.IsServing, Taken = calls.Number };
            foreach (var call in calls.Items)
            {
                member.Got.Add(call);
                if (member.Answer(call) is { } reply)
                    replies.Items.Add(reply);
            }
            if (calls.Items.Count == 0)
            {
                member.Pings++;
                member.EndedWatches.AddRange(calls.Watches?.Ended ?? []);
                replies.Leader = member.Leader;
                replies.ClockMs = member.ClockMs;
                replies.SentTo = member.ReachedAt;
            }
            else
            {
                member.LastWithCalls = calls;
            }
            if (replies.Items.Count == 0)
            {
                (replies.Cluster, replies.Lineage) = (member.Cluster, FormationFormat.ToProto(member.Lineage));
                replies.Standing = new() { Services = { calls.Services.ToDictionary(service => service, _ => member.Fitness) } };
                (replies.Standing.HearsQuorum, replies.Standing.Rules) = (true, member.Rules);
            }
            if (calls.Items.Count == 0 && member.Delay > TimeSpan.Zero)
                Context.System.Scheduler.ScheduleTellOnce(member.Delay, Sender, new Replies(replies), Self);
            else if (replies.Items.Count > 0 || ((calls.Items.Count == 0 || calls.WantsReceipt) && !member.IsSilent))
                Sender.Tell(new Replies(replies));
        }
    }
}
