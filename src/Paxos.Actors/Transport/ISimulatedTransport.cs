namespace Paxos.Actors.Transport;

/// <summary>A transport of the test kit. All its nodes are in one process, so none outlives another.</summary>
internal interface ISimulatedTransport : ITransport;
