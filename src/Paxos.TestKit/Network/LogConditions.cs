using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using Paxos.Protocol.Log;
using Paxos.TestKit.Network;

// A spec imports this namespace to name the message, so the conditions need no further import.
namespace Paxos.Protocol.MultiPaxos;

/// <summary>Conditions that aim a fault of a <see cref="FaultyNetwork"/> at one write or at one slot of the log.</summary>
[SuppressMessage("Design", "CA1034", Justification = "Extension blocks are not nested types.")]
[SuppressMessage("Naming", "CA1708", Justification = "Extension blocks have no names.")]
public static class LogConditions
{
    extension(LogAccept accept)
    {
        /// <summary>The slot. The log also uses slots for its own commands, such as the one that opens a session.</summary>
        public ulong Slot => ((Accept)accept).Slot;
    }

    extension(LogAccepted accepted)
    {
        /// <summary>The slot of the Accept that this message answers.</summary>
        public ulong Slot => ((Accepted)accepted).Slot;
    }

    /// <summary>
    /// Returns true if the slot holds a write whose key, value or command contains this text, in UTF-8 or as in a JSON string. The log's
    /// own commands never match.
    /// </summary>
    public static bool IsFor(this LogAccept accept, string text) =>
        accept is Accept { Entry: { Kind: EntryKind.Batch, Value: var batch } }
        && Batch.Decode(batch).Commands.Any(command => Command.Decode(command) switch
        {
            Command.Apply apply => Contains(apply.Payload, text),
            Command.Keyed keyed => Contains(keyed.Payload, text),
            _ => false,
        });

    /// <summary>Returns true if this message answers an Accept for such a write. Set the fault before that Accept is sent.</summary>
    public static bool IsFor(this LogAccepted accepted, string text) =>
        SentMessages.AnsweredBy(accepted) is LogAccept accept && accept.IsFor(text);

    private static bool Contains(Value payload, string text) =>
        payload.Bytes.Span.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0
        || payload.Bytes.Span.IndexOf(JsonEncodedText.Encode(text).EncodedUtf8Bytes) >= 0;
}
