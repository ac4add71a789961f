using Akka.Actor;

namespace Paxos.TestKit.Tests.Classic;

/// <summary>What has happened to the supervised actors of all processes.</summary>
internal sealed class Incidents
{
    /// <summary>The name of each actor that was restarted, and the cause.</summary>
    public List<(string Actor, Exception Cause)> Restarts { get; } = [];

    public List<object> Unhandled { get; } = [];

    /// <summary>Starts an actor under a <see cref="Supervisor"/>. Returns the supervisor, which forwards messages to that actor.</summary>
    public IActorRef Supervise(ActorSystem system, Props props, string name) => system.ActorOf(Props.Create<Supervisor>(props, name, this));
}

/// <summary>Restarts its child after every failure. The default strategy would stop the child after a <see cref="Kill"/>.</summary>
internal sealed class Supervisor : UntypedActor
{
    private readonly IActorRef child;
    private readonly Incidents incidents;

    public Supervisor(Props props, string name, Incidents incidents)
    {
        (child, this.incidents) = (Context.ActorOf(props, name), incidents);
        Context.System.EventStream.Subscribe(Self, typeof(Akka.Event.UnhandledMessage));
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
    {
        incidents.Restarts.Add((child.Path.Name, cause));
        return Directive.Restart;
    });

    protected override void OnReceive(object message)
    {
        if (message is Crash)
            child.Tell(Kill.Instance);
        else if (message is not Akka.Event.UnhandledMessage unhandled)
            child.Forward(message);
        else if (unhandled.Recipient.Equals(child))
            incidents.Unhandled.Add(unhandled.Message);
    }

    /// <summary>Makes the child throw, after the messages that are in its mailbox.</summary>
    public sealed record Crash;
}
