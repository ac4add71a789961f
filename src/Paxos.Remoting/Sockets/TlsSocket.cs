using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Paxos.Remoting.Security;
using Paxos.Remoting.Wire;

namespace Paxos.Remoting.Sockets;

/// <summary>Encrypts and decrypts the bytes of one connection. Sending never blocks. Receiving blocks until there are bytes.</summary>
internal sealed class TlsSocket : IDisposable
{
    // Bytes are encrypted only when the socket has taken the earlier ones, so this limits the memory for encrypted bytes.
    private const int MaxEncryptedBytes = 64 * 1024;

    // The address of a new node may become known after another system has claimed it.
    private const int AddressCheckIntervalMs = 1000;

    // An alert of TLS. It tells the other side that this port uses TLS.
    private static readonly byte[] UnexpectedMessage = [0x15, 3, 3, 0, 2, 2, 10];

    private readonly Tls tls;
    private readonly SocketStream bytes;
    private readonly SslStream stream;
    private IPeerRule[] rules = [];

    // The address at which this system has connected to the other side, or which the other side claims.
    private (string Host, int Port)? address;
    private long nextAddressCheckMs;

    public TlsSocket(Tls tls, Socket socket, SilenceLimit silence)
    {
        this.tls = tls;
        bytes = new SocketStream(socket, tls.HandshakeTimeout, silence);
        stream = new SslStream(bytes);
    }

    public bool IsAuthenticated { get; private set; }

    /// <summary>True if this system has opened the connection.</summary>
    public bool IsClient { get; private set; }

    /// <summary>True if encrypted bytes wait for the socket.</summary>
    public bool HasUnsent => bytes.HasUnsent;

    /// <summary>Authenticates both sides of a connection that this system has opened.</summary>
    /// <exception cref="AuthenticationException">The connection cannot be used. The message says why.</exception>
    public void Connect(string host, int port)
    {
        IsClient = true;
        address = (host, port);
        try
        {
            tls.AuthenticateTo(host, stream);
            EndHandshake();
        }
        catch (Exception e) when (e is not (AuthenticationException or OutOfMemoryException))
        {
            throw Failure(e, "Either it does not use TLS (enable-ssl), or its log says why");
        }
    }

    /// <summary>Authenticates both sides of a connection that another system has opened.</summary>
    /// <param name="first">
    /// The bytes that were read from a connection without TLS. There are none if the other side has only tested whether this port is open.
    /// </param>
    /// <returns>True if the connection uses TLS. False: it does not, and this system permits that.</returns>
    /// <exception cref="AuthenticationException">The connection cannot be used. The message says why.</exception>
    public bool TryAccept(string host, out ReadOnlySpan<byte> first)
    {
        try
        {
            first = bytes.Peek();
            if (!SocketStream.IsTls(first))
            {
                if (tls.AcceptsBoth || first.IsEmpty)
                    return false;
                bytes.Write(UnexpectedMessage);
                bytes.Flush();
                throw new AuthenticationException(
                    "it does not use TLS. If it is a node or an app of this cluster, turn on akka.remote.dot-netty.tcp.enable-ssl there");
            }
            tls.AuthenticateFrom(host, stream);
            EndHandshake();
            return true;
        }
        catch (Exception e) when (e is not (AuthenticationException or OutOfMemoryException))
        {
            throw Failure(e, "Its log may say why");
        }
    }

    /// <summary>Checks whether the other side may send this frame.</summary>
    /// <exception cref="AuthenticationException">Its certificate does not permit that.</exception>
    /// <exception cref="InvalidDataException">The frame is invalid.</exception>
    public void Check(ReadOnlySpan<byte> frame)
    {
        if (!tls.HasRules)
            return;
        if (rules.Length != tls.Rules.Length)
            rules = [.. tls.Rules.Select(ruleFor => ruleFor((X509Certificate2)stream.RemoteCertificate!))];
        CheckAddress(frame);
        foreach (var rule in rules)
            MessageGuard.Check(frame, rule);
    }

    /// <summary>Sends some of the waiting bytes, and returns their number.</summary>
    public int Send(IList<ArraySegment<byte>> waiting, out SocketError error)
    {
        error = SocketError.NotConnected;
        // Before the handshake, there is something to send only if this system ends the connection.
        if (!IsAuthenticated || !bytes.TryFlush(out error))
            return 0;
        var count = 0;
        try
        {
            for (var i = 0; i < waiting.Count && count < MaxEncryptedBytes; i++)
            {
                var part = waiting[i].AsSpan();
                part = part[..Math.Min(part.Length, MaxEncryptedBytes - count)];
                stream.Write(part);
                count += part.Length;
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            error = SocketError.ConnectionAborted;
            return 0;
        }
        bytes.TryFlush(out _);
        return count;
    }

    /// <summary>Waits for bytes. Returns 0 at the end of the connection.</summary>
    public int Receive(Span<byte> buffer)
    {
        try
        {
            return stream.Read(buffer);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Damaged bytes can cause errors of many kinds.
            return 0;
        }
    }

    public void Dispose() => stream.Dispose();

    private void CheckAddress(ReadOnlySpan<byte> frame)
    {
        var now = Environment.TickCount64;
        if (!IsClient && MessageGuard.AddressIn(frame) is { } claimed)
            address = claimed;
        else if (now < nextAddressCheckMs)
            return;
        nextAddressCheckMs = now + AddressCheckIntervalMs;
        if (address is not var (host, port))
            return;
        foreach (var rule in rules)
        {
            if (rule.RefuseAddress(host, port) is { } problem)
                throw new AuthenticationException(problem);
        }
    }

    // Any error becomes an AuthenticationException, so that a failed handshake ends only its own connection.
    private static AuthenticationException Failure(Exception cause, string hint) => new(
        cause switch
        {
            TimeoutException => cause.Message,
            IOException or ObjectDisposedException => $"it ended the connection during the TLS handshake. {hint}",
            _ => $"the TLS handshake failed: {cause.Message}",
        },
        cause);

    private void EndHandshake()
    {
        bytes.EndHandshake();
        IsAuthenticated = true;
    }
}
