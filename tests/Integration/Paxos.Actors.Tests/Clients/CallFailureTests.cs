using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

public sealed class CallFailureTests
{
    private static readonly Exception[] Told =
    [
        new ArgumentException("why"),
        new OutcomeUnknownException("why"),
        new SessionExpiredException("why"),
        new KeyConflictException("why"),
        new CommandFailedException("why"),
        new WatchLostException(),
        new DecisionRetiredException("why"),
        new RetirementRefusedException("why"),
        .. Enum.GetValues<NotAppliedReason>().Select(reason => new NotAppliedException(reason, "why")),
    ];

    [Fact]
    public void Each_comes_back_as_it_was()
    {
        foreach (var failure in Told)
        {
            var back = CallFailure.FromProto(Proto.CallFailed.Parser.ParseFrom(Google.Protobuf.MessageExtensions.ToByteArray(CallFailure.ToProto(failure))));
            Assert.Equal((failure.GetType(), failure.Message), (back.GetType(), back.Message));
            Assert.Equal((failure as NotAppliedException)?.Reason, (back as NotAppliedException)?.Reason);
        }
    }

    // Two of these are about members and settings. A stale token travels as the result of its command, and an attempt that was applied
    // before as a conflict of its key.
    [Fact]
    public void Every_exception_that_a_call_may_throw_is_tried() => Assert.Equal(
        [
            typeof(AlreadyAppliedException), typeof(MembershipRefusedException), typeof(PaxosConfigurationException),
            typeof(StaleFencingTokenException),
        ],
        typeof(PaxosException).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(PaxosException)))
            .Except(Told.Select(failure => failure.GetType()))
            .OrderBy(type => type.Name, StringComparer.Ordinal));

    [Fact]
    public void The_numbers_are_for_ever() =>
        Assert.Equal(
            [1u, 2u, 3u, 4u, 5u, 6u, 7u, 8u, 100u, 101u, 102u, 103u, 104u, 105u, 106u],
            Told.Select(failure => CallFailure.ToProto(failure).Failure));

    [Theory]
    [InlineData(0)]
    [InlineData(9)]
    [InlineData(99)]
    [InlineData(107)]
    [InlineData(uint.MaxValue)]
    public void A_number_of_a_later_version_says_nothing_of_the_outcome(uint number) =>
        Assert.IsType<OutcomeUnknownException>(CallFailure.FromProto(new Proto.CallFailed { Failure = number, Message = "why" }));

    [Fact]
    public void What_is_no_exception_of_a_call_says_nothing_of_the_outcome()
    {
        foreach (var failure in (Exception[])[new InvalidOperationException("why"), new OperationCanceledException("why"), new TimeoutException("why")])
            Assert.IsType<OutcomeUnknownException>(CallFailure.FromProto(CallFailure.ToProto(failure)));
        Assert.IsType<ArgumentException>(CallFailure.FromProto(CallFailure.ToProto(new FormatException("why"))));
    }
}
