using Akka.Remote;

namespace Paxos.Actors.Tests.Remoting;

/// <summary>
/// Two systems have two connections, and messages must flow both ways whichever connection ends. The system that opens the second
/// connection is the caller. Both run the same code, so the rows with exchanged roles would be the same.
/// </summary>
public sealed class HandoffSpec : IDisposable
{
    private const int LostBytes = 200_000;
    private const int RoundTrips = 50;

    private static readonly (Opening, Ending, bool, bool) FirstTierRow = (Opening.CallerTwice, Ending.SecondAtOnce, true, false);

    private static readonly (Opening, Ending, bool, bool)[] QuickRows =
    [
        (Opening.CallerTwice, Ending.Second, false, true),
        (Opening.CalleeThenCaller, Ending.Second, true, false),
        (Opening.BothAtOnce, Ending.Neither, false, false),
    ];

    private readonly Front callerFront = new();
    private readonly Front calleeFront = new();
    private readonly TlsFiles files = new();

    public enum Opening
    {
        /// <summary>The caller gives up an attempt and connects again. Then the earlier attempt arrives.</summary>
        CallerTwice,

        /// <summary>The caller gives up an attempt, and the callee connects. Then the caller's attempt arrives.</summary>
        CalleeThenCaller,

        /// <summary>Each system opens a connection and sends on it.</summary>
        BothAtOnce,
    }

    public enum Ending
    {
        /// <summary>The caller closes the second connection right after the handshake, because it has given it up.</summary>
        SecondAtOnce,
        Second,
        First,
        FirstThenSecond,
        SecondThenFirst,
        Neither,
    }

    public static TheoryData<Opening, Ending, bool, bool> Quick => TableOf(QuickRows);

    // A connection that was given up always ends, and one that is in use is not given up.
    public static TheoryData<Opening, Ending, bool, bool> Others => TableOf(
        from opening in Enum.GetValues<Opening>()
        from ending in Enum.GetValues<Ending>()
        where ending != (opening is Opening.BothAtOnce ? Ending.SecondAtOnce : Ending.Neither)
        from quarantine in (bool[])[false, true]
        from tls in (bool[])[false, true]
        let row = (opening, ending, quarantine, tls)
        where row != FirstTierRow && !QuickRows.Contains(row)
        select row);

    private IEnumerable<Front.Line> Lines => callerFront.Lines.Concat(calleeFront.Lines);

    [Fact]
    public Task A_restarted_system_hears_a_peer_whose_earlier_attempt_arrives_late()
    {
        var (opening, ending, quarantine, tls) = FirstTierRow;
        return PlayAsync(opening, ending, quarantine, tls);
    }

    [Theory]
    [Trait("Tier", "ci")]
    [MemberData(nameof(Quick))]
    public Task Messages_flow_both_ways_after_a_second_connection(Opening opening, Ending ending, bool quarantine, bool tls) =>
        PlayAsync(opening, ending, quarantine, tls);

    [Theory]
    [Trait("Tier", "nightly")]
    [MemberData(nameof(Others))]
    public Task Messages_flow_both_ways_whichever_connection_ends(Opening opening, Ending ending, bool quarantine, bool tls) =>
        PlayAsync(opening, ending, quarantine, tls);

    [Fact]
    [Trait("Tier", "ci")]
    public async Task The_connection_of_a_restarted_system_stays_open_when_its_old_one_ends()
    {
        await using var callee = new FrontedParty(calleeFront);
        await using var before = new FrontedParty(callerFront);
        await using var after = new FrontedParty(callerFront);
        callerFront.Open(after.Port);
        calleeFront.Open(callee.Port);
        before.Tell(callee, "before");
        await Eventually.HoldsAsync(() => callee.Heard.Contains("before"), () => "the old system is not heard");
        await callee.SettleAsync();

        await after.ReachAsync(callee, "after");
        await Eventually.HoldsAsync(() => callee.Ends > 0 && calleeFront.Lines[0].HasEnded, () => "the old connection stays");
        await callee.SettleAsync();

        await Party.ReachedAsync(after.EchoOf(callee));
        Assert.Equal([true, false], calleeFront.Lines.Select(line => line.HasEnded));
    }

    public void Dispose()
    {
        callerFront.Dispose();
        calleeFront.Dispose();
        files.Dispose();
    }

    private static TheoryData<Opening, Ending, bool, bool> TableOf(IEnumerable<(Opening, Ending, bool, bool)> rows)
    {
        var table = new TheoryData<Opening, Ending, bool, bool>();
        foreach (var (opening, ending, quarantine, tls) in rows)
            table.Add(opening, ending, quarantine, tls);
        return table;
    }

    private async Task PlayAsync(Opening opening, Ending ending, bool quarantine, bool tls)
    {
        var calleeSettings = tls ? files.Settings("callee") : "";
        await using var caller = new FrontedParty(callerFront, tls ? files.Settings("caller") : "");
        await using var callee = new FrontedParty(calleeFront, calleeSettings);
        // The process that had the callee's address before a restart.
        await using var old = quarantine ? new FrontedParty(calleeFront, calleeSettings) : null;
        if (ending is not Ending.SecondAtOnce)
            caller.KeepAbandonedConnections();
        if (old is not null)
            await MeetAndLoseAsync(caller, old);

        var (first, second) = opening is Opening.BothAtOnce
            ? await CrossAsync(caller, callee, old)
            : await ArriveLateAsync(caller, callee, old, isFirstByCaller: opening is Opening.CallerTwice);
        Assert.Equal(quarantine, caller.Heard.OfType<QuarantinedEvent>().Any());
        if (opening is not Opening.BothAtOnce && ending is not Ending.SecondAtOnce)
            await SendUnreadAsync(caller, callee, first);

        callerFront.Open(caller.Port);
        calleeFront.Open(callee.Port);
        await EndAsync(ending, first, second);

        await caller.ReachAsync(callee, "again");
        await callee.ReachAsync(caller, "again");
        await Eventually.HoldsAsync(() => IsSteadyAsync(caller, callee), () => $"the link is not steady after {Lines.Count()} connections");
        Assert.Empty(callee.Heard.OfType<byte[]>());
        if (ending is Ending.Neither)
            Assert.Equal([first, second], Lines.Where(line => !line.HasEnded));
    }

    private static async Task MeetAndLoseAsync(FrontedParty caller, FrontedParty old)
    {
        var line = await caller.CallAsync(old);
        line.Pass(old.Port);
        // Sent once, because a message that is still under way after the cut would open a connection.
        caller.Tell(old, "last");
        await Eventually.HoldsAsync(() => old.Heard.Contains("last"), () => "the old system hears nothing");
        line.Cut();
        await Eventually.HoldsAsync(() => line.HasEnded && caller.Ends > 0, () => "the caller does not notice the end");
    }

    private static async Task<(Front.Line First, Front.Line Second)> CrossAsync(FrontedParty caller, FrontedParty callee, FrontedParty? old)
    {
        if (old is not null)
        {
            await caller.GiveUpAsync(old, quarantines: true);
            await Eventually.HoldsAsync(() => caller.Heard.OfType<QuarantinedEvent>().Any(), () => "there is no quarantine");
        }
        var first = await callee.CallAsync(caller);
        var second = await caller.CallAsync(callee);
        first.Pass(caller.Port);
        await Eventually.HoldsAsync(() => callee.Heard.OfType<AssociatedEvent>().Any(), () => "the first handshake does not end");
        second.Pass(callee.Port);
        await Eventually.HoldsAsync(() => (caller.Arrivals, callee.Arrivals) == (1, 1), () => "the connections do not cross");
        return (first, second);
    }

    private async Task<(Front.Line First, Front.Line Second)> ArriveLateAsync(
        FrontedParty caller, FrontedParty callee, FrontedParty? old, bool isFirstByCaller)
    {
        var late = await caller.CallAsync(callee);
        var ends = caller.Ends;
        await caller.GiveUpAsync(old ?? callee, quarantines: old is not null);
        await Eventually.HoldsAsync(() => caller.Ends > ends, () => "the caller does not give up");

        var (opener, acceptor) = isFirstByCaller ? (caller, callee) : (callee, caller);
        var first = await opener.CallAsync(acceptor);
        first.Pass(acceptor.Port);
        await opener.ReachAsync(acceptor, "on the first connection");
        await acceptor.ReachAsync(opener, "back on the first connection");
        Assert.Equal([first], Lines.Where(line => line.Bytes > 0 && !line.HasEnded));

        late.Pass(callee.Port);
        await Eventually.HoldsAsync(() => callee.Arrivals == (isFirstByCaller ? 2 : 1), () => "the callee does not take the late one");
        return (first, late);
    }

    // The link is one-way if this message passes the first connection and never arrives.
    private static Task SendUnreadAsync(FrontedParty caller, FrontedParty callee, Front.Line first)
    {
        var before = first.Bytes;
        caller.Tell(callee, new byte[LostBytes]);
        return Eventually.HoldsAsync(() => first.Bytes >= before + LostBytes, () => "the caller does not send on the first connection");
    }

    private static async Task EndAsync(Ending ending, Front.Line first, Front.Line second)
    {
        Front.Line[] ended = ending switch
        {
            Ending.SecondAtOnce or Ending.Second => [second],
            Ending.First => [first],
            Ending.FirstThenSecond => [first, second],
            Ending.SecondThenFirst => [second, first],
            _ => [],
        };
        foreach (var line in ended)
        {
            if (ending is not Ending.SecondAtOnce)
                line.Cut();
            await Eventually.HoldsAsync(() => line.HasEnded, () => "the connection does not end");
        }
    }

    // True if many messages in a row are answered in both directions, while no connection begins or ends.
    private async Task<bool> IsSteadyAsync(FrontedParty caller, FrontedParty callee)
    {
        var before = Lines.Select(line => line.HasEnded).ToList();
        for (var i = 0; i < RoundTrips; i++)
        {
            await Party.ReachedAsync(caller.EchoOf(callee));
            await Party.ReachedAsync(callee.EchoOf(caller));
        }
        await Task.WhenAll(caller.SettleAsync(), callee.SettleAsync());
        return before.SequenceEqual(Lines.Select(line => line.HasEnded));
    }
}
