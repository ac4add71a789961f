using Akka.Actor;
using Google.Protobuf;
using Paxos.Remoting.Proto;

namespace Paxos.Remoting.Wire;

/// <summary>
/// Corrects the spelling of this system's address in received messages. Other systems may write localhost for 127.0.0.1, or akka.tcp for
/// akka.ssl.tcp while a cluster switches to TLS. Akka.Remote would drop their messages.
/// </summary>
internal sealed class RecipientAddress(Address local)
{
    private const string EndOfProtocol = "://";

    private readonly string system = $"{EndOfProtocol}{local.System}@";
    private readonly string root = $"akka.{local.Protocol}://{local.System}@{local.Host}:{local.Port}/";

    // All messages of a connection have the same spelling.
    private bool isSpelledAlike;

    public ByteString Localize(ByteString payload)
    {
        if (isSpelledAlike)
            return payload;
        RemotingFrame frame;
        try
        {
            frame = RemotingFrame.Parser.ParseFrom(payload);
        }
        catch (InvalidProtocolBufferException)
        {
            // Akka.Remote logs it and closes the connection.
            return payload;
        }
        // Handshakes and heartbeats have no recipient. Akka.Remote refuses messages for another system.
        if (frame.Payload?.Envelope?.Recipient is not { } recipient)
            return payload;
        var start = recipient.Path.IndexOf(EndOfProtocol, StringComparison.Ordinal);
        if (start < 0 || string.CompareOrdinal(recipient.Path, start, system, 0, system.Length) != 0)
            return payload;
        isSpelledAlike = recipient.Path.StartsWith(root, StringComparison.Ordinal);
        if (isSpelledAlike || recipient.Path.IndexOf('/', start + system.Length) is not (> 0 and var slash))
            return payload;
        recipient.Path = root + recipient.Path[(slash + 1)..];
        return frame.ToByteString();
    }
}
