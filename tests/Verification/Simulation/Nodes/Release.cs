using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>The settings and the code with which a simulated process has started.</summary>
/// <param name="LacksCodec">True: the process cannot decode some commands of the bank.</param>
internal sealed record Release(LogSettings Settings, int NewestVersion = 0, bool LacksCodec = false)
{
    private const int LatestVersion = 2;

    /// <summary>
    /// Draws new settings and a release for a process. Most rollbacks stop at the version in force. The others, and a missing codec,
    /// make the replica stop. After the last fault, the operator deploys only the latest release.
    /// </summary>
    public static Release Draw(LogSimulation world)
    {
        var (random, first) = (world.Random, world.Options.Sessions);
        var settings = first with
        {
            SessionTimeout = first.SessionTimeout * (random.Next(2, 7) / 4.0),
            SessionMaxInFlight = first.SessionMaxInFlight + random.Next(3),
            // The apps of a run with long faults rely on the time after which a key is forgotten.
            IdempotencyKeep = first.IdempotencyKeep * (world.Options.LongFaultEvery is null ? random.Next(1, 3) : 1),
            DigestInterval = random.Next(1, 20),
            DueMaxPerSlot = random.Next(1, 4),
        };
        if (world.IsCalm)
            return new Release(settings, LatestVersion);
        var version = Math.Min(random.Next(5), LatestVersion);
        var inForce = world.Groups.Max(group => group.Versions.InForce);
        return new Release(settings, random.Next(4) == 0 ? version : Math.Max(version, inForce), LacksCodec: random.Next(16) == 0);
    }
}
