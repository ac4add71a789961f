using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.TestKit.Roles;

/// <summary>Takes the place of <see cref="RoleSupervisor"/> for the one role of a <see cref="RoleHarness"/>.</summary>
#pragma warning disable CA1001 // PostStop closes the store.
internal sealed class LoneRoleActor(NodeRoles role, NodeContext node, DataDirectory directory, RolePeers peers)
    : UntypedActor, IWithUnboundedStash
#pragma warning restore CA1001
{
    private const long MaxBytes = 16 * 1024 * 1024;

    private static readonly TimeSpan MaxWrite = TimeSpan.FromSeconds(30);

    private readonly List<IActorRef> callers = [];
    private ChosenStore? store;
    private GroupContext group = null!;
    private KnownValues known = null!;
    private IActorRef child = ActorRefs.Nobody;

    // Waits for the end of a stop or a restart.
    private IActorRef? waiter;
    private bool staysDown;
    private bool isStopping;
    private bool hasCall;

    public IStash Stash { get; set; } = null!;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TakeInstances when isStopping && Sender.Equals(child):
                Context.Stop(child);
                break;
            // The role has recovered. That can take seconds, which no expectation of the spec should include.
            case Relayed { Told: RowsMarked } or TakeInstances or RetryNow when waiter is not null && !isStopping && Sender.Equals(child):
                AnswerWaiter();
                break;
            case DecisionMessage or Decision.Request or RetryNow or Halt when waiter is not null:
                Stash.Stash();
                break;
            case Halt halt:
                (waiter, staysDown) = (Sender, !halt.Restarts);
                StopRole();
                break;
            case Terminated:
                OnStopped();
                break;
            case RetryNow or Decision.Request when child.IsNobody():
                Sender.Tell(new Status.Failure(new InvalidOperationException("The role is stopped. Call RestartAsync first.")));
                break;
            case DecisionMessage when child.IsNobody():
                break;
            case RetryNow:
                child.Forward(message);
                break;
            case DecisionMessage fromPeer when peers.IdOf(Sender) is { } peer:
                Deliver(peer, fromPeer);
                break;
            case Decision.Request { Name: RoleHarness.Name } request when role == NodeRoles.Proposer:
                callers.Add(Sender);
                hasCall = true;
                child.Tell(new Call((ulong)callers.Count - 1, Timeout.InfiniteTimeSpan, request, IsForProposer: true));
                break;
            case CallEnded ended:
                callers[(int)ended.Id].Tell(ended.Response);
                break;
            case ValuesWait when role == NodeRoles.Learner:
                child.Tell(message);
                break;
            case Message or Decision.Request:
                Sender.Tell(new Status.Failure(new ArgumentException(
                    "A role takes the messages of SingleDecree from its peers. Only a proposer takes a request, for RoleHarness.Name.")));
                break;
        }
    }

    protected override void PostStop() => store?.Dispose();

    private void Deliver(NodeId from, DecisionMessage message)
    {
        if (role != NodeRoles.Learner)
            child.Tell(new Delivery(from, RoleHarness.Name, message));
        else if (message is Chosen chosen)
            known.Offer(new ChosenRow(RoleHarness.Name, chosen.Value));
        else if (known.TryFind(RoleHarness.Name) is { } value)
            group.Send(from, RoleHarness.Name, new Chosen(value));
    }

    // The role first handles the messages that it has got. Otherwise, chance would decide what its disk knows.
    private void StopRole()
    {
        isStopping = true;
        if (child.IsNobody())
            OnStopped();
        else if (role == NodeRoles.Acceptor)
            child.Tell(NewEcho());
        else if (hasCall)
            // The first Prepare waits for the reservation of its round.
            peers.FirstSent.Task.WaitAsync(MaxWrite).PipeTo(child, success: () => PoisonPill.Instance, failure: _ => PoisonPill.Instance);
        else
            child.Tell(PoisonPill.Instance);
    }

    private void OnStopped()
    {
        (child, isStopping) = (ActorRefs.Nobody, false);
        if (waiter is null)
            return;
        if (staysDown)
            AnswerWaiter();
        else
            Start();
    }

    // An acceptor returns this message when all its earlier writes are durable.
    private static TakeInstances NewEcho() => new(Role.Acceptor, []);

    private void Start()
    {
        group = new GroupContext(node, GroupId.Default, peers.ConfigurationOf(node.Self, isAcceptor: role == NodeRoles.Acceptor));
        (hasCall, peers.FirstSent) = (false, new());
        child = Spawn();
        // The role returns this message when it has recovered. The learner reports its first mark instead.
        if (role != NodeRoles.Learner)
            child.Tell(role == NodeRoles.Proposer ? new RetryNow() : NewEcho());
    }

    private void AnswerWaiter()
    {
        waiter.Tell(Status.Success.Instance);
        waiter = null;
        Stash.UnstashAll();
    }

    private IActorRef Spawn()
    {
        store?.Dispose();
        store = new ChosenStore(directory.StoreFile, group.Node.Self.Incarnation, MaxBytes);
        known = new KnownValues(store, Self, batch: (1, MaxBytes), MaxBytes);
        if (role == NodeRoles.Acceptor)
            store.Open(mayCreate: true);
        return Context.Watch(Context.ActorOf(role switch
        {
            NodeRoles.Proposer => ProposerActor.Props(group),
            NodeRoles.Acceptor => AcceptorActor.Props(group, known),
            _ => LearnerActor.Props(group, directory, store, known),
        }));
    }

    public sealed record Halt(bool Restarts);
}
