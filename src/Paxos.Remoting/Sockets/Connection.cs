using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;
using Paxos.Remoting.Dispatch;
using Paxos.Remoting.Wire;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// A connection to another actor system. One thread receives messages, runs the actors, and sends their answers, so no other thread needs
/// to wake up.
/// </summary>
internal sealed class Connection : AssociationHandle, IFlushable
{
    // If more bytes wait, Write returns false. Akka.Remote then keeps the message and tries again.
    private const int MaxWaitingBytes = 4 * 1024 * 1024;

    private readonly SocketTransport transport;
    private readonly Socket socket;
    private readonly SilenceLimit silence;
    private readonly FrameInput input;
    private readonly RecipientAddress recipients;
    private readonly Lock gate = new();
    private readonly FrameOutput output = new();

    // Null: the connection does not use TLS.
    private TlsSocket? tls;
    private bool isClosed;
    private bool isDraining;

    // The other side has not sent its first message.
    private bool isNew = true;

    // Nothing more is read, because a frame was invalid, or the other side has only asked for this system's address.
    private bool isOver;

    /// <param name="socket">A socket that does not block.</param>
    /// <param name="tls">If it is not authenticated yet, <see cref="TryAccept"/> must follow.</param>
    public Connection(SocketTransport transport, Socket socket, TlsSocket? tls, SilenceLimit silence, Address local, Address remote)
        : base(local, remote)
    {
        this.transport = transport;
        this.socket = socket;
        this.silence = silence;
        this.tls = tls;
        input = new FrameInput(transport.MaximumPayloadBytes);
        recipients = new RecipientAddress(local);
        // Akka.Remote sets the listener when it has accepted the connection. Nothing is read before.
        ReadHandlerSource.Task.ContinueWith(
            listener => StartThread(() => Read(listener.Result), "reader"),
            CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
    }

    /// <summary>The address of the system that has opened the connection. Null: this one has.</summary>
    public IPAddress? Client { get; init; }

    /// <summary>False if the other side or an <see cref="AddressQuery"/> has opened the connection.</summary>
    public bool IsOpenedByAkka { get; set; }

    /// <summary>True if the other side has opened the connection, and Akka.Remote has begun to read it.</summary>
    public bool IsReadByAkka { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Does the TLS handshake that the other side has begun. If it fails, the connection is closed.</summary>
    public bool TryAccept()
    {
        var secured = tls!;
        try
        {
            if (!secured.TryAccept(RemoteAddress.Host!, out var first))
            {
                first.CopyTo(input.Free);
                input.Advance(first.Length);
                lock (gate)
                    tls = null;
                secured.Dispose();
            }
            return true;
        }
        catch (AuthenticationException e)
        {
            // Otherwise, this side has closed the connection.
            if (!isClosed)
                transport.LogFailure($"from {RemoteAddress.Host}", e.Message);
            Close();
            lock (gate)
                secured.Dispose();
            return false;
        }
    }

    /// <returns>False: nothing was sent, because the connection is closed or too many bytes wait.</returns>
    public override bool Write(ByteString payload)
    {
        var parts = Attachments.Insert(payload);
        var length = parts?.Sum(part => part.Length) ?? payload.Length;
        // Akka.Remote has checked the length without the attached bytes. The receiver would close the connection.
        if (parts is not null && length > transport.MaximumPayloadBytes)
        {
            transport.Log.Error("A message of {0} bytes to {1} is dropped, because maximum-frame-size is {2}.", length, RemoteAddress, transport.MaximumPayloadBytes);
            return true;
        }
        lock (gate)
        {
            if (IsFull(length) && !isDraining)
                TrySend();
            if (isClosed || IsFull(length))
                return false;
            if (parts is null)
                output.Add(payload.Memory);
            else
                output.Add(parts);
        }
        if (SameThreadQueue.Current is { } queue)
            queue.FlushAfterTurn(this);
        else
            Flush();
        return true;
    }

    /// <summary>If the socket's send buffer is full, another thread sends the rest.</summary>
    public void Flush()
    {
        lock (gate)
        {
            if (isDraining || TrySend())
                return;
            isDraining = true;
        }
        StartThread(Drain, "writer");
    }

    [Obsolete("As the base class says: with a reason.")]
    public override void Disassociate() => Close();

    /// <summary>Waiting bytes are sent only if they fit into the socket's send buffer.</summary>
    public void Close()
    {
        lock (gate)
        {
            TrySend();
            isClosed = true;
            try
            {
                // Wakes the reader, which disposes of the socket.
                socket.Shutdown(SocketShutdown.Both);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The other side has closed the connection already.
            }
            // There is no reader yet that could dispose of the socket.
            if (!ReadHandlerSource.Task.IsCompleted)
                socket.Dispose();
        }
        transport.Forget(this);
    }

    private bool IsFull(int next) => output.Length > 0 && output.Length + next > MaxWaitingBytes;

    // Returns true if there is nothing more to send, or the connection has ended.
    private bool TrySend()
    {
        while (!isClosed && (output.Length > 0 || tls is { HasUnsent: true }))
        {
            var count = Send(output.Waiting, out var error);
            if (error == SocketError.WouldBlock)
                return false;
            // The reader notices the error too, and reports it to Akka.Remote.
            if (error != SocketError.Success)
                return true;
            output.Advance(count);
        }
        return true;
    }

    private int Send(IList<ArraySegment<byte>> waiting, out SocketError error)
    {
        if (tls is not null)
            return tls.Send(waiting, out error);
        return waiting is [var only]
            ? socket.Send(only.AsSpan(), SocketFlags.None, out error)
            : socket.Send(waiting, SocketFlags.None, out error);
    }

    private void Drain()
    {
        while (true)
        {
            try
            {
                socket.Poll(Timeout.Infinite, SelectMode.SelectWrite);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
            lock (gate)
            {
                if (TrySend())
                {
                    isDraining = false;
                    return;
                }
            }
        }
    }

    private bool TryReceive()
    {
        if (tls is not null)
        {
            var count = tls.Receive(input.Free);
            input.Advance(count);
            return count > 0;
        }
        try
        {
            while (true)
            {
                silence.AwaitBytes(socket);
                var count = socket.Receive(input.Free, SocketFlags.None, out var error);
                if (error == SocketError.WouldBlock)
                    continue;
                if (error != SocketError.Success || count == 0)
                    return false;
                input.Advance(count);
                return true;
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    private static void StartThread(Action work, string what) =>
        new Thread(() => work()) { IsBackground = true, Name = $"paxos-remoting-{what}" }.UnsafeStart();

    private void Read(IHandleEventListener listener)
    {
        // If a turn blocks this thread, another thread continues to read.
        var queue = new SameThreadQueue(() => StartThread(() => Read(listener), "reader"));
        while (!isOver && TryReceive())
        {
            // The check of an incoming handshake may block, and no other thread may read meanwhile.
            if (isNew && Client is not null)
                NotifyAll();
            else if (!queue.Run(NotifyAll))
                return;
        }
        End(listener);

        void NotifyAll()
        {
            try
            {
                while (input.Next() is { } frame)
                {
                    tls?.Check(frame.Span);
                    silence.OnFrame(frame.Span);
                    if (isNew && frame == AddressQuery.Question)
                    {
                        Write(AddressQuery.AnswerOf(transport.System, LocalAddress));
                        isOver = true;
                        return;
                    }
                    if (isNew)
                    {
                        transport.Claims.Admit(this, frame.Span);
                        isNew = false;
                        transport.Welcome(this);
                    }
                    var withTicket = DetachedMessages.Shared.Detach(frame, Environment.TickCount64);
                    listener.Notify(new InboundPayload(recipients.Localize(withTicket)));
                }
            }
            catch (Exception e) when (e is InvalidDataException or AuthenticationException)
            {
                transport.LogFailure($"with {RemoteAddress.Host}", e.Message);
                isOver = true;
            }
        }
    }

    private void End(IHandleEventListener listener)
    {
        // With TLS 1.3, the other side can refuse a certificate after this side has completed the handshake.
        if (!isClosed && tls is { IsAuthenticated: true } && !input.HasBegun)
        {
            transport.LogFailure(
                tls.IsClient ? $"to {RemoteAddress.Host}:{RemoteAddress.Port}" : $"from {RemoteAddress.Host}",
                "it ended the connection right after the TLS handshake. Probably it refused this system's certificate. Its log says why");
        }
        Close();
        lock (gate)
            tls?.Dispose();
        socket.Dispose();
        listener.Notify(new Disassociated(DisassociateInfo.Unknown));
    }
}
