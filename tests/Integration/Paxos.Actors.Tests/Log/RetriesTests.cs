using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.Tests;

public sealed class RetriesTests
{
    private static readonly SessionContext Client = new(TimeSpan.Zero, 1, TimeProvider.System, Platform.Real, CancellationToken.None);

    private static readonly Exception[] Failures =
    [
        .. Enum.GetValues<NotAppliedReason>().Select(reason => new NotAppliedException(reason, $"{reason}")),
        new OutcomeUnknownException("Unknown"), new SessionExpiredException("Expired"), new KeyConflictException("Conflict"),
        new CommandFailedException("Failed"), new ArgumentException("Invalid"),
    ];

    [Fact]
    public void Each_caller_differs_from_the_rule_only_by_its_parameter()
    {
        string[] usual = ["Overloaded", "NoQuorum", "NotMember", "Forming", "Contended", "Unknown", "Expired"];

        Assert.Equivalent(usual, Passing(e => Retries.MayPass(e, Client)), strict: true);
        Assert.Equal("NotMember", Difference(e => Retries.MayPass(e, Client with { IsMember = true })));
        Assert.Equal("QuotaExceeded", Difference(e => Retries.MayPass(e, Client, waitsForRoom: true)));
        Assert.Equal("Forming", Difference(e => Retries.MayPass(e, Client, waitsForStart: false)));
        Assert.Equal("Expired", Difference(e => Retries.MayPass(e, Client, isOfSession: true)));
        Assert.Empty(Passing(e => Retries.MayPass(e, Client with { Stopped = new CancellationToken(canceled: true) })));

        string Difference(Func<Exception, bool> rule) => Passing(rule).Except(usual).Concat(usual.Except(Passing(rule))).Single();
    }

    private static string[] Passing(Func<Exception, bool> rule) => [.. Failures.Where(rule).Select(failure => failure.Message)];
}
