using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Paxos.Remoting.Sockets;

/// <param name="Own">The address that the system gives itself, as HOST:PORT. Null: <paramref name="Problem"/> says why it is unknown.</param>
internal sealed record AddressAnswer(string? Own, string? Problem, bool IsSelf = false)
{
    /// <summary>Identifies the process that has answered.</summary>
    public ulong? Uid { get; init; }

    public LinkFinding Finding { get; init; } = Own is null ? LinkFinding.Doubtful : LinkFinding.Usable;

    public static AddressAnswer Unreachable(string problem) => new(null, problem) { Finding = LinkFinding.Unreachable };

    public static AddressAnswer Silent { get; } = new(null, "no answer") { Finding = LinkFinding.Unusable };

    public bool Names(Address address) => $"{address.Host}:{address.Port}".Equals(Own, StringComparison.OrdinalIgnoreCase);
}

/// <summary>Asks another actor system for the address that it gives itself, on a connection that Akka.Remote never uses.</summary>
/// <remarks>
/// Discovery may give the IP address of a system that calls itself by a host name. Messages to both spellings would open two associations.
/// Akka.Remote reads only the newest one, and loses the messages on the other without an error.
/// </remarks>
internal sealed class AddressQuery(SocketTransport transport)
{
    public static readonly ByteString Question = new Proto.AddressFrame { IsQuestion = true }.ToByteString();

    private static readonly ConditionalWeakTable<ActorSystem, AddressQuery> Systems = [];

    public static void Support(SocketTransport transport) => Systems.AddOrUpdate(transport.System, new AddressQuery(transport));

    /// <summary>Returns null if the system has another transport. That accepts only the exact spelling of an address anyway.</summary>
    public static AddressQuery? Of(ActorSystem system) => Systems.TryGetValue(system, out var query) ? query : null;

    public static ByteString AnswerOf(ActorSystem system, Address own) =>
        new Proto.AddressFrame { Address = $"{own.Host}:{own.Port}", SystemUid = UidOf(system) }.ToByteString();

    /// <summary>Returns true if another actor system answers at this system's address, and advertises it as its own.</summary>
    /// <param name="wasTaken">The last result. It stays while that system is paused.</param>
    public async Task<bool> IsOwnAddressTakenAsync(TimeSpan timeout, bool wasTaken)
    {
        var own = ((ExtendedActorSystem)transport.System).Provider.DefaultAddress;
        var answer = await AskAsync(own, timeout).ConfigureAwait(false);
        return answer == AddressAnswer.Silent ? wasTaken : !answer.IsSelf && answer.Names(own);
    }

    /// <param name="timeout">For each step after the name lookup.</param>
    public async Task<AddressAnswer> AskAsync(Address target, TimeSpan timeout)
    {
        IPAddress ip;
        try
        {
            // Once, because each lookup takes seconds while a name server is down.
            ip = await transport.FindAsync(target).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return AddressAnswer.Unreachable(e.Message);
        }
        // Unlike Associate, ConnectionTest needs no thread while it waits for a machine that is gone.
        if (await ConnectionTest.RunAsync(target.WithHost($"{ip}"), timeout).ConfigureAwait(false) is not SocketError.Success and var error)
            return AddressAnswer.Unreachable(new SocketException((int)error).Message);
        var connecting = transport.AssociateAsync(target, ip);
        try
        {
            var listener = new FirstFrame();
            var connection = await connecting.WaitAsync(timeout).ConfigureAwait(false);
            connection.ReadHandlerSource.SetResult(listener);
            connection.Write(Question);
            var answer = Proto.AddressFrame.Parser.ParseFrom(await listener.Received.WaitAsync(timeout).ConfigureAwait(false));
            return answer.Address is ""
                ? new(null, "not a node with this version and transport")
                : new(answer.Address, null, answer.SystemUid == UidOf(transport.System)) { Uid = answer.SystemUid };
        }
        catch (TimeoutException)
        {
            return AddressAnswer.Silent;
        }
        // A link stays closed until its test ends, so no failure may escape.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return new(null, e.Message.TrimEnd('.'));
        }
        finally
        {
            _ = CloseAsync(connecting);
        }
    }

    /// <inheritdoc cref="Connections.TryClose"/>
    public bool TryClose(Address address)
    {
        var connections = transport.ConnectionsTo(address);
        connections.ForEach(connection => connection.Close());
        return connections.Count > 0;
    }

    private static async Task CloseAsync(Task<Connection> connecting)
    {
        await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (connecting.IsCompletedSuccessfully)
            (await connecting.ConfigureAwait(false)).Close();
    }

    private static ulong UidOf(ActorSystem system) => (ulong)AddressUidExtension.Uid(system);

    private sealed class FirstFrame : IHandleEventListener
    {
        private readonly TaskCompletionSource<ByteString> received = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Empty: the connection has ended.</summary>
        public Task<ByteString> Received => received.Task;

        public void Notify(IHandleEvent ev) => received.TrySetResult((ev as InboundPayload)?.Payload ?? ByteString.Empty);
    }
}
