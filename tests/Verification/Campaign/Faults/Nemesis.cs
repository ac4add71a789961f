using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>Makes random faults happen, one or two at a time, with calms between them. Each fault ends by itself.</summary>
internal sealed class Nemesis(World world, Site site, UnreliableNetwork network)
{
    // Locks allow a fifth of their timeout for the drift between two clocks, and for their holder to stop.
    private const double MaxDrift = 0.05;

    private SeededRandom Random => world.Random;

    /// <summary>Ends when the condition holds and the last fault is over.</summary>
    public async Task RunAsync(Func<bool> isEnough)
    {
        // Each run leaves out some kinds, so that the others meet more often (Groce et al., "Swarm Testing", 2012).
        Func<Task>[] kinds =
        [
            CutAsync, BreakInboundAsync, BreakInboundAsync, DegradeLinksAsync, CrashAsync, CrashAsync, LosePowerAsync, LosePowerInSyncAsync,
            PauseAsync, BreakDiskAsync, SkewAsync,
        ];
        var chosen = kinds.Where(_ => Random.Chance(0.6)).DefaultIfEmpty(CrashAsync).ToList();
        await world.DelayAsync(0, 3);
        while (!isEnough())
        {
            var first = Random.Pick(chosen)();
            if (Random.Chance(0.35))
            {
                await world.DelayAsync(0, 1.5);
                await Random.Pick(chosen)();
            }

            await first;
            await world.DelayAsync(0, Random.Pick([1, 1, 4]));
        }
    }

    private Server AnyMember() => Random.Pick(site.Members);

    private Server AnyProcess() => Random.Chance(0.25) ? Random.Pick(site.Apps) : AnyMember();

    private Task CutAsync()
    {
        var (one, other) = (AnyProcess().Name, AnyMember().Name);
        var side = site.Members.Concat(site.Apps).Select(server => server.Name).Where(_ => Random.Chance(0.5)).ToList();
        return Random.Next(4) switch
        {
            0 => BreakLinksAsync(LinkFault.Cut, one, "is cut off", (from, to) => from == one || to == one),
            1 => BreakLinksAsync(LinkFault.Cut, one, "cannot send", (from, _) => from == one),
            2 => BreakLinksAsync(LinkFault.Cut, one, $"is cut off from {other}", (from, to) => (from, to) == (one, other) || (to, from) == (one, other)),
            _ => BreakLinksAsync(LinkFault.Cut, one, $"sees a partition with {string.Join(", ", side)} on one side", (from, to) => side.Contains(from) != side.Contains(to)),
        };
    }

    // The requests of the process arrive, but the answers to them are lost or late.
    private Task BreakInboundAsync()
    {
        var victim = AnyProcess();
        // An app has one connection to a member, which cannot lose only its large messages.
        var loss = victim.Machine.Disk is null ? LinkFault.Late : LinkFault.OnlyHeartbeats;
        var fault = Random.Pick([LinkFault.Cut, LinkFault.Late, loss, loss]);
        return BreakLinksAsync(fault, victim.Name, $"receives badly: {fault}", (_, to) => to == victim.Name);
    }

    private Task DegradeLinksAsync()
    {
        var fault = Random.Pick([LinkFault.Lossy, LinkFault.Jitter]);
        return BreakLinksAsync(fault, AnyMember().Name, $"and all others have bad links: {fault}", (_, _) => true);
    }

    private Task BreakLinksAsync(LinkFault fault, string process, string what, Func<string, string, bool> matches) => world.DisturbAsync(async () =>
    {
        world.Note(process, what);
        var end = network.Begin(fault, matches);
        await world.DelayAsync(0.3, 4.5);
        end();
        world.Note(process, $"no longer {what}");
        // Messages that are on their way belong to the fault.
        await world.DelayAsync(World.Seconds(fault switch { LinkFault.Late => 4, LinkFault.Jitter => 1, _ => 0 }));
    });

    private async Task CrashAsync()
    {
        var victim = AnyProcess();
        await WithAsync([victim], async () =>
        {
            world.Count(victim.Machine.Disk is null ? Rare.AppCrash : Rare.Crash);
            await site.Cluster.CrashAsync(victim.Machine);
            await world.DelayAsync(0, Random.Pick([0.1, 5]));
            await StartAsync(victim);
        });
        if (victim.Machine.Disk is not null && Random.Chance(0.3))
            await SlowLinkAsync(victim.Name);
    }

    private async Task SlowLinkAsync(string node)
    {
        world.Note(node, "has a slow link");
        var end = network.Begin(LinkFault.Slow, (_, to) => to == node);
        world.SlowLinks++;
        await world.DelayAsync(2, 9);
        end();
        await world.DelayAsync(0.5, 0.5);
        world.SlowLinks--;
    }

    private Task LosePowerAsync()
    {
        var victims = Random.Chance(0.3) ? site.Members : [AnyMember()];
        return WithAsync(victims, () => LosePowerAsync(victims));
    }

    private async Task LosePowerAsync(IReadOnlyList<Server> victims)
    {
        world.Count(victims.Count > 1 ? Rare.PowerLossOfAll : Rare.PowerLoss);
        world.Count(Rare.UnsyncedLost, (await Task.WhenAll(victims.Select(victim => site.Cluster.LosePowerAsync(victim.Machine)))).Sum() > 0);
        await Task.WhenAll(victims.Select(async victim =>
        {
            await world.DelayAsync(0, 2.5);
            await StartAsync(victim);
        }));
    }

    private Task LosePowerInSyncAsync()
    {
        var victim = AnyMember();
        return WithAsync([victim], async () =>
        {
            var (disk, syncsLeft, loss) = (victim.Machine.Disk!, Random.Next(1, 30), (Task<int>?)null);
            disk.BeforeSync = () => loss ??= --syncsLeft == 0 ? site.Cluster.LosePowerAsync(victim.Machine) : null;
            await world.DelayAsync(1, 3);
            disk.BeforeSync = null;
            if (loss is null)
                return;
            world.Count(Rare.PowerLossInSync);
            world.Count(Rare.UnsyncedLost, await loss > 0);
            await StartAsync(victim);
        });
    }

    private Task PauseAsync()
    {
        var victim = AnyProcess();
        return WithAsync([victim], async () =>
        {
            var (process, client) = (victim.Machine.Running!.Process, victim.Client!);
            world.Count(Rare.Pause);
            world.Note(victim.Name, "pauses");
            process.Pause();
            client.PausedUntil = TimeSpan.MaxValue;
            await world.DelayAsync(0.2, 6);
            world.Note(victim.Name, "resumes");
            client.PausedUntil = world.Now;
            process.Resume();
        });
    }

    private Task BreakDiskAsync()
    {
        var victim = AnyMember();
        return WithAsync([victim], async () =>
        {
            var (disk, kind) = (victim.Machine.Disk!, Random.Next(5));
            var (failures, share, file) = (disk.Failures, Random.Pick([0.2, 1]), Random.Pick(["", "journal", ".snapshot"]));
            world.Note(victim.Name, kind switch { 0 => "has a slow disk", 1 => "has a full disk", _ => $"has a disk whose syncs of *{file}* fail" });
            disk.Latency = kind == 0 ? World.Seconds(Random.Pick([0.05, 0.5, 2])) : disk.Latency;
            disk.IsFull = kind == 1;
            disk.FailsSync = kind > 1 ? path => Path.GetFileName(path).Contains(file, StringComparison.Ordinal) && Random.Chance(share) : null;
            var healed = HealLaterAsync(victim, disk);
            await world.DelayAsync(0.5, 6);
            if (Random.Chance(0.5))
                await LosePowerAsync([victim]);
            await healed;
            world.Count(kind switch { 0 => Rare.SlowDisk, 1 => Rare.DiskFull, _ => Rare.SyncFailed }, kind == 0 || disk.Failures > failures);
            // The write in progress is still slow, and a role that has failed waits before it starts again.
            await world.DelayAsync(2, 2);
        });
    }

    private async Task HealLaterAsync(Server victim, VirtualDisk disk)
    {
        await world.DelayAsync(0.5, 6);
        disk.Heal();
        world.Note(victim.Name, "has a sound disk");
    }

    private Task SkewAsync()
    {
        var machine = AnyProcess().Machine;
        var drifts = Random.Chance(0.6);
        world.Count(drifts ? Rare.Drift : Rare.ClockShift);
        if (drifts)
            machine.Drift(1 + MaxDrift * (2 * Random.NextDouble() - 1));
        else
            machine.ShiftClock(Random.Between(TimeSpan.FromHours(-2), TimeSpan.FromHours(2)));
        world.Note(machine.Name, $"has a clock at {machine.ClockRate:0.000} times the speed, and {machine.ClockShift} ahead");
        return Task.CompletedTask;
    }

    // The fault is left out if somebody else has one of the machines.
    private Task WithAsync(IReadOnlyList<Server> victims, Func<Task> fault) =>
        victims.Any(victim => victim.IsClaimed || victim.Machine.Running is null) ? Task.CompletedTask : site.ClaimAsync(victims, fault);

    private async Task StartAsync(Server server)
    {
        if (server.Machine.Disk is null)
            site.StartApp(server);
        else
            await site.StartAsync(server);
    }
}
