using Paxos.TestKit.Network;

// A spec imports this namespace to name the message, so the condition needs no further import.
namespace Paxos.Protocol.SingleDecree;

/// <summary>A condition that aims a fault of a <see cref="FaultyNetwork"/> at one decision or at one proposed value.</summary>
public static class DecisionConditions
{
    /// <summary>
    /// Returns true if the name of the decision contains this text, or the value that the message carries does. An Accepted has the value
    /// of the Accept that it answers, if the fault was set before that Accept was sent.
    /// </summary>
    public static bool IsFor(this DecisionMessage message, string text) =>
        SentMessages.NameOf(message)?.Contains(text, StringComparison.Ordinal) == true
        || (ValueOf(message) is { } value && value.Bytes.Span.IndexOf(Value.FromUtf8(text).Bytes.Span) >= 0);

    private static Value? ValueOf(Message? message) => message switch
    {
        Promise promise => promise.Accepted?.Value,
        Accept accept => accept.Value,
        Accepted => ValueOf(SentMessages.AnsweredBy(message)),
        Chosen chosen => chosen.Value,
        Report report => report.Accepted?.Value,
        _ => null,
    };
}
