namespace Paxos.Verification.Simulation;

/// <param name="PutBack">Call it only while the process is down.</param>
internal sealed record DiskCopy(ulong Written, Action PutBack);
