using System.Diagnostics;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Users;
using Paxos.Node.Tests.Http;

namespace Paxos.Node.Tests.Users;

public sealed class UserDirectoryTests
{
    private static readonly TimeSpan KnownFor = TimeSpan.FromSeconds(10);
    private static readonly User Ann = new() { Name = "ann", TokenHash = Token.Hash("ann.1"), Read = ["a/"] };

    private readonly SetTime time = new();
    private int reads;
    private bool isCutOff;

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_flood_of_wrong_tokens_causes_few_reads_of_the_log()
    {
        const int Requests = 2000;
        var (directory, _) = Create(TimeProvider.System);
        var began = Stopwatch.GetTimestamp();
        var found = await Task.WhenAll(Enumerable.Range(0, Requests).Select(number => OwnerAsync(directory, $"ann.{number}")));
        Assert.All(found, Assert.Null);
        // A timer may fire a little too early.
        Assert.InRange(reads, 1, 2 + (Stopwatch.GetElapsedTime(began) / (UserDirectory.ReadInterval * 0.8)));
    }

    [Fact]
    public async Task A_new_token_works_at_once_also_after_a_wrong_one()
    {
        var (directory, log) = Create(time);
        Assert.Null(await OwnerAsync(directory, "ann.1"));
        await log.ApplyAsync(new UserChange("ann", null, Ann));
        Assert.Equal(Ann, await OwnerAsync(directory, "ann.1"));
    }

    [Fact]
    public async Task A_node_that_is_cut_off_soon_refuses_its_users_but_still_shows_them_its_status()
    {
        var (directory, log) = Create(time);
        await log.ApplyAsync(new UserChange("ann", null, Ann));
        Assert.Equal(Ann, await OwnerAsync(directory, "ann.1"));
        isCutOff = true;
        time.Advance(KnownFor);
        Assert.Equal(Ann, await OwnerAsync(directory, "ann.1"));
        time.Advance(TimeSpan.FromMilliseconds(1));
        await Assert.ThrowsAsync<NotAppliedException>(() => OwnerAsync(directory, "ann.1"));
        Assert.Equal(Ann, await OwnerAsync(directory, "ann.1", mayBeRemoved: true));

        isCutOff = false;
        Assert.Equal(Ann, await OwnerAsync(directory, "ann.1"));
    }

    [Fact]
    public async Task A_node_knows_its_users_in_an_outage_although_none_has_come_before()
    {
        var (directory, log) = Create(TimeProvider.System);
        await log.ApplyAsync(new UserChange("ann", null, Ann));
        using var ended = new CancellationTokenSource();
        var keeping = directory.KeepKnownAsync(ended.Token);
        await Processes.Eventually.HoldsAsync(() => Task.FromResult(Volatile.Read(ref reads) > 0), () => "The log was not read.");
        await ended.CancelAsync();
        await keeping;
        isCutOff = true;
        Assert.Equal(Ann, await OwnerAsync(directory, "ann.1", mayBeRemoved: true));
    }

    private static async Task<User?> OwnerAsync(UserDirectory directory, string token, bool mayBeRemoved = false) =>
        (await directory.AuthenticateAsync(token, null, mayBeRemoved, default)).User;

    private (UserDirectory Directory, StandInUserLog Log) Create(TimeProvider clock)
    {
        var directory = new UserDirectory(KnownFor, clock);
        var log = new StandInUserLog(directory.NewMachine(), catchUp: () =>
        {
            Interlocked.Increment(ref reads);
            if (isCutOff)
                throw new NotAppliedException(NotAppliedReason.NoQuorum, "This node is cut off.");
        });
        directory.Open(log);
        return (directory, log);
    }
}
