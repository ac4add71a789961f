namespace Paxos.Remoting;

/// <summary>Decides what the owner of a certificate may do. Each method returns null, or why the owner may not. Any thread may call it.</summary>
internal interface IPeerRule
{
    /// <param name="serializer">The id of the message's serializer.</param>
    string? RefuseMessage(int serializer, ReadOnlySpan<byte> manifest, ReadOnlySpan<byte> message);

    /// <summary>Akka.Remote sends the messages for an address over any connection whose other side claims this address.</summary>
    string? RefuseAddress(string host, int port);
}
