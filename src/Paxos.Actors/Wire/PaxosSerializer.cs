using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;
using Paxos.Actors.Decisions;
using Paxos.Actors.Settings;
using Paxos.Remoting.Wire;

namespace Paxos.Actors.Wire;

/// <summary>
/// Serializes messages and journal events. It must be registered in reference.conf. If it were registered in code, Akka would forget it as
/// soon as an extension adds its defaults.
/// </summary>
internal sealed class PaxosSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public const string EventPrefix = "event/";

    // Must be the same as in reference.conf.
    public const int Id = 19901;

    // Not a setting, because all actor systems of a process share the detached messages. The limit refuses nothing.
    private const long MaxDetachedBytes = 128 * 1024 * 1024;

    static PaxosSerializer()
    {
        DetachedMessages.Shared.SerializerId = Id;
        DetachedMessages.Shared.MaxWaitingBytes = Math.Min(MaxDetachedBytes, MemoryBudget.OfProcess.Of(MemoryShare.Received));
    }

    public override int Identifier => Id;

    public override string Manifest(object o) => o switch
    {
        NodeEnvelope => "envelope",
        StoredEvent stored => EventPrefix + stored.Manifest,
        Decision.Decide => "decide",
        Decision.Read => "read",
        Decision.Decided => "decided",
        Decision.Undecided => "undecided",
        Decision.Failed => "failed",
        Decision.Wait => "wait",
        Decision.Retire => "retire",
        Decision.Retirement => "retirement",
        Calls => "calls",
        Replies => "replies",
        _ => throw Unknown(o),
    };

    public override byte[] ToBinary(object obj)
    {
        (obj as NodeEnvelope)?.Position.OnSent();
        (obj as Replies)?.Position.OnSent();
        return Encode(obj);
    }

    private byte[] Encode(object obj) => obj switch
    {
        NodeEnvelope envelope => Attachments.Serialize(system, envelope, EnvelopeFormat.ToProto),
        StoredEvent stored => stored.Bytes,
        Decision.Decide m => DecisionFormat.ToProto(m).ToByteArray(),
        Decision.Read m => DecisionFormat.ToProto(m).ToByteArray(),
        Decision.Decided m => DecisionFormat.ToProto(m).ToByteArray(),
        Decision.Undecided m => DecisionFormat.ToProto(m).ToByteArray(),
        Decision.Failed m => DecisionFormat.ToProto(m).ToByteArray(),
        Decision.Wait m => DecisionFormat.ToProto(m).ToByteArray(),
        Decision.Retire m => DecisionFormat.ToProto(m).ToByteArray(),
        Decision.Retirement m => DecisionFormat.ToProto(m).ToByteArray(),
        Calls m => m.Content.ToByteArray(),
        Replies m when HasLarge(m.Content) => Attachments.Serialize(system, m.Content, WithAttachments),
        Replies m => m.Content.ToByteArray(),
        _ => throw Unknown(obj),
    };

    private static bool IsLarge(Proto.Reply reply) => reply.Result.Length >= Attachments.MinBytes;

    private static bool HasLarge(Proto.Replies replies)
    {
        for (var index = 0; index < replies.Items.Count; index++)
        {
            if (IsLarge(replies.Items[index]))
                return true;
        }
        return false;
    }

    // Changes a copy, because Akka.Remote serializes a message again if the connection was full.
    private static Proto.Replies WithAttachments(Proto.Replies replies)
    {
        var copy = replies.Clone();
        foreach (var reply in copy.Items.Where(IsLarge))
            reply.Result = Attachments.Wrap(reply.Result.Memory);
        return copy;
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (DetachedMessages.Shared.Take(bytes) is { } detached)
        {
            var message = Parse(detached, manifest);
            DetachedMessages.Release(detached);
            return message;
        }
        // The actor that reads a stored event checks it, and can say which record is damaged.
        return manifest.StartsWith(EventPrefix, StringComparison.Ordinal)
            ? new StoredEvent(manifest[EventPrefix.Length..], bytes)
            : Parse(bytes, manifest);
    }

    // The result shares no memory with the bytes.
    private static object Parse(ReadOnlySpan<byte> bytes, string manifest)
    {
        try
        {
            return manifest switch
            {
                "envelope" => EnvelopeFormat.FromProto(Proto.Envelope.Parser.ParseFrom(bytes)),
                "decide" => DecisionFormat.FromProto(Proto.Decide.Parser.ParseFrom(bytes)),
                "read" => DecisionFormat.FromProto(Proto.Read.Parser.ParseFrom(bytes)),
                "decided" => DecisionFormat.FromProto(Proto.Decided.Parser.ParseFrom(bytes)),
                "undecided" => DecisionFormat.FromProto(Proto.Undecided.Parser.ParseFrom(bytes)),
                "failed" => DecisionFormat.FromProto(Proto.Failed.Parser.ParseFrom(bytes)),
                "wait" => DecisionFormat.FromProto(Proto.Wait.Parser.ParseFrom(bytes)),
                "retire" => DecisionFormat.FromProto(Proto.Retire.Parser.ParseFrom(bytes)),
                "retirement" => DecisionFormat.FromProto(Proto.Retirement.Parser.ParseFrom(bytes)),
                "calls" => new Calls(Proto.Calls.Parser.ParseFrom(bytes)),
                "replies" => new Replies(Proto.Replies.Parser.ParseFrom(bytes)),
                _ => throw new SerializationException($"This version of Paxos does not know the manifest '{manifest}'."),
            };
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException or ArgumentException)
        {
            throw new SerializationException($"These {bytes.Length} bytes are not a valid Paxos message '{manifest}': {e.Message}", e);
        }
    }

    private static SerializationException Unknown(object o) => new($"{o.GetType()} is not a Paxos message.");
}
