using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.TestKit.AkkaCluster.Nodes;
using Paxos.TestKit.AkkaCluster.Shims;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster;

/// <summary>Connects this package to the test kit.</summary>
internal sealed class ClusterSupport : IClusterSupport
{
    public void Enter(VirtualLoop loop) => Simulation.Current = new LoopSimulation(loop);

    public IRealRemoting NewRemoting(VirtualRun run, VirtualNetwork network)
    {
        if (!typeof(ActorSystem).Assembly.IsDefined(typeof(IgnoresAccessChecksToAttribute), inherit: false))
        {
            throw new NotSupportedException(
                $"The build step of Paxos.TestKit.Cluster has not rewritten {typeof(ActorSystem).Assembly.Location}. Reference the package "
                + "with its build assets, and run the tests from the output of 'dotnet build', not of 'dotnet publish'.");
        }
        if (run.Loop.SystemTimers is null)
        {
            throw new NotSupportedException(
                $"Akka.Remote cannot run in virtual time with this version of .NET ({run.WhyNotRepeatable ?? "its timers differ"}). "
                + "Update Paxos.TestKit.");
        }
        run.WhyNotRepeatable ??= HashSeeds.Problem;
        var remoting = new RealRemoting(run, network);
        ((LoopSimulation)Simulation.Current!).Clusters.Add(remoting);
        return remoting;
    }
}
