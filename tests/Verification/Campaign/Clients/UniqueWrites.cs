using System.Globalization;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>Writes each register once. An acknowledged write is durable, a refused one is absent, and an applied one is answered promptly.</summary>
internal sealed class UniqueWrites(World world)
{
    private const string Prefix = "once/";

    // Several round trips, and far less than a retry that has backed off.
    private static readonly TimeSpan AnsweredWithin = TimeSpan.FromMilliseconds(400);

    public Receipts Receipts { get; } = new(world, "The write");

    public async Task CallAsync(Client client)
    {
        var number = Receipts.Begin();
        var key = $"{Prefix}{number}";
        var write = client.CallAsync(ct => client.Paxos.Registers.WriteAsync(key, new byte[100], ct: ct));
        if (client.Node is { } node)
            world.Spawn(client.Process, () => WatchAnswerAsync(client, node, key, write));
        Receipts.End(number, (await write).Outcome);
    }

    public async Task CheckAsync(PaxosExtension node)
    {
        var (readAt, found) = (world.Now, new List<int>());
        for (var after = ""; after is not null;)
        {
            var page = await node.Registers.RangeAsync(Prefix, after is "" ? null : after, limit: 1000);
            found.AddRange(page.Items.Select(item => int.Parse(item.Key[Prefix.Length..], CultureInfo.InvariantCulture)));
            after = page.Next;
        }

        Receipts.Check(found, readAt, node.Settings.Node.ToString());
    }

    // If the write reaches the node's own copy during a calm, nothing stands between the caller and its answer.
    private async Task WatchAnswerAsync(Client client, PaxosExtension node, string key, Task write)
    {
        long? calmWhileAbsent = null;
        while (await IsPendingAsync(client, write, World.Seconds(calmWhileAbsent is null ? 0.2 : 0.02)))
        {
            var calm = world.SlowLinks == 0 ? world.Calm : null;
            if (!await IsLocalAsync(node, key))
            {
                calmWhileAbsent = calm;
                continue;
            }

            world.Count(Rare.WriteVisibleFirst, !write.IsCompleted);
            var leaders = LeadersOf(node);
            world.Require(
                !await IsPendingAsync(client, write, AnsweredWithin) || !world.IsCalmSince(calmWhileAbsent) || world.SlowLinks > 0 || LeadersOf(node) != leaders,
                LogInvariant.Progress,
                () => $"{client.Name} has had the write of {key} in its own copy for {AnsweredWithin.TotalSeconds} s, but does not answer the caller.");
            return;
        }
    }

    private static string LeadersOf(PaxosExtension node) => string.Join(' ', node.Status.Groups.Select(group => (group.Leader, group.Ballot)));

    private static async Task<bool> IsPendingAsync(Client client, Task call, TimeSpan after)
    {
        await call.WaitAsync(after, client.Process.Clock).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return !call.IsCompleted;
    }

    private static async Task<bool> IsLocalAsync(PaxosExtension node, string key)
    {
        try
        {
            return await node.Registers.ReadAsync(key, Consistency.Local) is not null;
        }
        catch (NotAppliedException)
        {
            return false;
        }
    }
}
