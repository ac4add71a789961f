namespace Paxos.TestKit.Runtime;

/// <summary>The simulation cannot go on, for example because code has escaped from it. The message says what to do.</summary>
internal sealed class SimulationException(string message) : Exception(message)
{
    public static SimulationException OfAkkaTestKit() =>
        new("The probes of Akka.TestKit need real time. Use cluster.CreateTestProbe(node), and 'await probe.ExpectMsgAsync(...)'.");
}
