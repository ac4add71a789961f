using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Decisions;

/// <summary>
/// Messages for <see cref="PaxosExtension.Decisions"/>. Each request gets one response. Only <see cref="Wait"/> and
/// <see cref="Retire"/> can take longer than <c>paxos.operation-timeout</c>.
/// </summary>
public static class Decision
{
    /// <summary>The maximum length of a value, in bytes of UTF-8.</summary>
    public const int MaxValueBytes = 64 * 1024;

    public abstract record Request(string Name)
    {
        internal virtual string? Problem => InstanceName.Problem(Name);
    }

    /// <summary>Proposes a value for the name. The decided value may be another one.</summary>
    /// <param name="Value">1 to 65,536 bytes as UTF-8.</param>
    public sealed record Decide(string Name, string Value) : Request(Name)
    {
        internal override string? Problem => base.Problem ?? TextRules.Problem("value", Value, MaxValueBytes);
    }

    /// <summary>Asks which value is decided.</summary>
    public sealed record Read(string Name) : Request(Name);

    /// <summary>Waits until a value is decided, and proposes none. The wait ends without a response if the sender stops.</summary>
    /// <param name="Timeout">
    /// After this time, the wait becomes a <see cref="Read"/>. At most 30 days, or <see cref="System.Threading.Timeout.InfiniteTimeSpan"/>.
    /// </param>
    public sealed record Wait(string Name, TimeSpan Timeout) : Request(Name)
    {
        internal static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(30);

        internal bool HasTimeout => Timeout != System.Threading.Timeout.InfiniteTimeSpan;

        internal override string? Problem => base.Problem
            ?? (HasTimeout && (Timeout < TimeSpan.Zero || Timeout > MaxTimeout) ? "The timeout must be 0 to 30 days, or infinite." : null);
    }

    /// <summary>Retires a range of names, as <see cref="IPaxos.RetireDecisionsAsync"/> does.</summary>
    public sealed record Retire(string Prefix, string? Below) : Request(Prefix)
    {
        /// <summary>True: the range may cover the newest decisions, or have no bound.</summary>
        public bool Force { get; init; }

        /// <summary>True: nothing is retired, and the <see cref="Retirement"/> says what would happen.</summary>
        public bool DryRun { get; init; }

        internal RetiredRange Range => new(Prefix, Below);

        internal override string? Problem => Range.Problem;
    }

    public abstract record Response(string Name);

    /// <summary>What a range covers in the store of the node that got the call. Names that were retired before do not count.</summary>
    /// <param name="Count">The number of decisions. A forced retirement stops counting at about a million.</param>
    /// <param name="Newest">The name of the one that arrived last. Null: there is none.</param>
    /// <param name="Refusal">Only in a dry run: why the range would be refused. Null: it would be retired.</param>
    public sealed record Retirement(string Prefix, string? Below, long Count, string? Newest, string? Refusal) : Response(Prefix);

    /// <summary>This value is decided for the name, forever.</summary>
    public sealed record Decided(string Name, string Value) : Response(Name);

    /// <summary>No value was decided when the read began.</summary>
    public sealed record Undecided(string Name) : Response(Name);

    public sealed record Failed(string Name, Failure Failure, string Message) : Response(Name)
    {
        /// <summary>Only with <see cref="Failure.Retired"/>.</summary>
        internal RetiredRange? Range { get; init; }
    }

    internal static Failed RetiredBy(RetiredRange range, string name) =>
        new(name, Failure.Retired, $"The name '{name}' is retired for ever, together with {range}.") { Range = range };

    /// <summary>Returns the response that a <see cref="Chosen"/> or a <see cref="Retired"/> implies, or null.</summary>
    internal static Response? ResponseTo(string name, Message? answer) => answer switch
    {
        Chosen chosen => new Decided(name, chosen.Value.ToString()),
        Retired retired => RetiredBy(retired.Range, name),
        _ => null,
    };

    public enum Failure
    {
        /// <summary>The name or the value is empty, too long or not UTF-8.</summary>
        Invalid,

        /// <inheritdoc cref="NotAppliedReason.Overloaded"/>
        Overloaded,

        /// <inheritdoc cref="NotAppliedReason.NoQuorum"/>
        NoQuorum,

        /// <inheritdoc cref="NotAppliedReason.NotMember"/>
        NotMember,

        /// <inheritdoc cref="NotAppliedReason.Forming"/>
        Forming,

        /// <summary>The deadline passed. The value may be chosen, now or later.</summary>
        OutcomeUnknown,

        /// <summary>The name is undecided, and a voter's disk has reached <c>paxos.decisions.disk-reserve-bytes</c>.</summary>
        QuotaExceeded,

        /// <inheritdoc cref="DecisionRetiredException"/>
        Retired,

        /// <inheritdoc cref="RetirementRefusedException"/>
        RetirementRefused,
    }
}
