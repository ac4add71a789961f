using Paxos.Actors.Exceptions;
using Paxos.Protocol;

namespace Paxos.Actors.Decisions;

/// <summary>
/// Messages for <see cref="PaxosExtension.Decisions"/>. Each request gets one response within <c>paxos.operation-timeout</c>.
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

    public abstract record Response(string Name);

    /// <summary>This value is decided for the name, forever.</summary>
    public sealed record Decided(string Name, string Value) : Response(Name);

    /// <summary>No value was decided when the read began.</summary>
    public sealed record Undecided(string Name) : Response(Name);

    public sealed record Failed(string Name, Failure Failure, string Message) : Response(Name);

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
    }
}
