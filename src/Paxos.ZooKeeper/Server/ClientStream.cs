using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Paxos.Remoting.Security;

namespace Paxos.ZooKeeper.Server;

/// <summary>The bytes of a client's connection, with TLS or without.</summary>
/// <param name="certificates">Null: the connection does not use TLS.</param>
internal sealed class ClientStream(Socket socket, ServerCertificates? certificates) : IAsyncDisposable
{
    /// <summary>The type of a record with a message of the TLS handshake. No request of ZooKeeper begins with it.</summary>
    public const char FirstByteOfTls = '\x16';

    public Stream Stream { get; } = certificates is not null ? new SslStream(new NetworkStream(socket)) : new NetworkStream(socket);

    public IPEndPoint Address { get; } = (IPEndPoint)socket.RemoteEndPoint!;

    /// <summary>The subject of the client's certificate, such as CN=shop. Null: the client has none.</summary>
    public string? Subject { get; private set; }

    /// <summary>Returns false if the client does not use TLS as it must, and logs why.</summary>
    public async Task<bool> AuthenticateAsync(bool needsCertificate)
    {
        if (certificates is null)
            return true;
        var first = new byte[1];
        if (await socket.ReceiveAsync(first, SocketFlags.Peek).ConfigureAwait(false) == 0)
            return false;
        if (first[0] != FirstByteOfTls)
        {
            certificates.Warn(Address, "It does not use TLS");
            return false;
        }
        var secured = (SslStream)Stream;
        if (!await certificates.TryAuthenticateAsync(secured, Address, needsCertificate).ConfigureAwait(false))
            return false;
        if (secured.RemoteCertificate is X509Certificate2 certificate)
            Subject = SubjectName.Of(certificate.SubjectName);
        return true;
    }

    public void Close()
    {
        try
        {
            // Otherwise .NET resets a connection with a waiting read, and the client may lose its last replies.
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has ended already.
        }
        socket.Dispose();
    }

    public ValueTask DisposeAsync() => Stream.DisposeAsync();
}
