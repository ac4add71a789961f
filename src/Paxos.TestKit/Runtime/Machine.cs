using Akka.Event;
using Paxos.Actors;

namespace Paxos.TestKit.Runtime;

/// <summary>What a node or an app keeps from one of its processes to the next.</summary>
internal sealed class Machine(string name, VirtualDisk? disk)
{
    public string Name => name;

    /// <summary>Null: the machine runs an app that is not a member.</summary>
    public VirtualDisk? Disk { get; set; } = disk;

    /// <summary>Null: the machine is down.</summary>
    public VirtualSystem? Running { get; set; }

    /// <summary>Completes when the actors of the last process have stopped.</summary>
    public Task Ended { get; set; } = Task.CompletedTask;

    /// <inheritdoc cref="VirtualClock.Rate"/>
    public double ClockRate { get; private set; } = 1;

    /// <summary>The sum of all shifts of the wall clock.</summary>
    public TimeSpan ClockShift { get; private set; }

    /// <summary>The newest entries in the log of all its processes.</summary>
    public Queue<LogEvent> Log { get; } = new();

    /// <summary>Null: the machine is down, or is not a node.</summary>
    public PaxosExtension? Node { get; set; }

    /// <summary>Makes the user's app for each start. Null: the machine runs only an actor system.</summary>
    public Func<IVirtualApp>? NewApp { get; set; }

    /// <summary>The release of the app that was deployed to this machine. Null: that of the cluster.</summary>
    public PaxosSetup? Setup { get; set; }

    /// <summary>Gets each entry of <see cref="Log"/>.</summary>
    public Action<LogEvent>? Logged { get; set; }

    public void Drift(double rate)
    {
        ClockRate = rate;
        Running?.Process.Clock.Rate = rate;
    }

    public void ShiftClock(TimeSpan by)
    {
        ClockShift += by;
        Running?.Process.Clock.Shift(by);
    }
}
