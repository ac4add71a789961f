using System.Net;
using System.Net.Sockets;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class WatchesTests : IDisposable
{
    private const string End = "/end";

    private readonly LocalTree local = new();
    private readonly Client ann;
    private readonly Client bob;

    public WatchesTests() => (ann, bob) = (new Client(local), new Client(local));

    public void Dispose()
    {
        ann.Dispose();
        bob.Dispose();
    }

    [Fact]
    public void A_one_shot_watch_gives_one_event()
    {
        Add(ann, WatchSubject.Node, WatchMode.OneShot, "/n");
        Add(ann, WatchSubject.Node, WatchMode.OneShot, "/n");
        Add(bob, WatchSubject.Children, WatchMode.OneShot, "/n");
        Publish(TreeEventType.DataChanged, "/n");
        Publish(TreeEventType.DataChanged, "/n");
        Publish(TreeEventType.ChildrenChanged, "/n");
        Assert.Equal(["DataChanged /n"], ann.Events());
        Assert.Equal(["ChildrenChanged /n"], bob.Events());
        Assert.Equal(0, local.Watches.Count);
    }

    [Fact]
    public void A_persistent_watch_stays_and_a_recursive_one_also_hears_of_everything_below()
    {
        Add(ann, WatchSubject.Node, WatchMode.Persistent, "/n");
        Add(ann, WatchSubject.Children, WatchMode.Persistent, "/n");
        Add(bob, WatchSubject.Node, WatchMode.Recursive, "/n");
        Add(bob, WatchSubject.Children, WatchMode.Recursive, "/n");
        Publish(TreeEventType.Created, "/n/a/b");
        Publish(TreeEventType.ChildrenChanged, "/n/a");
        Publish(TreeEventType.Created, "/n/c");
        Publish(TreeEventType.ChildrenChanged, "/n");
        Publish(TreeEventType.DataChanged, "/n");
        Publish(TreeEventType.DataChanged, "/nearby");
        Assert.Equal(["ChildrenChanged /n", "DataChanged /n"], ann.Events());
        Assert.Equal(["Created /n/a/b", "Created /n/c", "DataChanged /n"], bob.Events());
    }

    [Fact]
    public void A_connection_gets_each_event_once_even_if_several_watches_match()
    {
        Add(ann, WatchSubject.Node, WatchMode.OneShot, "/n");
        Add(ann, WatchSubject.Children, WatchMode.OneShot, "/n");
        Add(ann, WatchSubject.Node, WatchMode.Recursive, "/");
        Publish(TreeEventType.Deleted, "/n");
        Assert.Equal(["Deleted /n"], ann.Events());
        Assert.Equal(1, local.Watches.Count);
    }

    [Fact]
    public void A_client_that_may_not_read_the_node_gets_no_event_and_loses_the_watch()
    {
        Add(ann, WatchSubject.Node, WatchMode.OneShot, "/n");
        Publish(TreeEventType.DataChanged, "/n", new AclEntry((int)Permissions.Read, AccessRules.Ip, "10.0.0.1"));
        Publish(TreeEventType.DataChanged, "/n");
        Assert.Empty(ann.Events());
    }

    [Fact]
    public void A_removed_watch_and_the_watches_of_a_closed_connection_are_gone()
    {
        var watch = new Watch(WatchSubject.Node, WatchMode.Persistent, "/n");
        local.Watches.Add(ann.Connection, watch);
        local.Watches.Add(bob.Connection, watch);
        Assert.True(local.Watches.Remove(ann.Connection, watch));
        Assert.False(local.Watches.Remove(ann.Connection, watch));
        Assert.True(local.Watches.Has(bob.Connection, watch));
        lock (local.Gate)
            bob.Connection.Close();
        Assert.Equal(0, local.Watches.Count);
    }

    [Fact]
    public void A_change_of_a_very_deep_node_does_not_look_at_all_its_ancestors()
    {
        Add(ann, WatchSubject.Node, WatchMode.Recursive, "/n");
        var deep = "/n" + string.Concat(Enumerable.Repeat("/n", 10_000));
        var before = GC.GetAllocatedBytesForCurrentThread();
        Publish(TreeEventType.DataChanged, deep);
        // All ancestors together have 100 million characters.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 1, 1_000_000);
        Assert.Equal([$"DataChanged {deep}"], ann.Events());
    }

    private void Add(Client client, WatchSubject subject, WatchMode mode, string path) =>
        local.Watches.Add(client.Connection, new Watch(subject, mode, path));

    private void Publish(TreeEventType type, string path, params AclEntry[] acl)
    {
        lock (local.Gate)
            local.Watches.Publish(new TreeEvent(type, path, acl));
    }

    /// <summary>A connection and its other end.</summary>
    private sealed class Client : IDisposable
    {
        private readonly LocalTree local;
        private readonly TcpClient socket = new() { ReceiveTimeout = 10_000 };

        public Client(LocalTree local)
        {
            this.local = local;
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            socket.Connect((IPEndPoint)listener.LocalEndpoint);
            var client = new ClientStream(listener.AcceptSocket(), certificates: null);
            var link = new SocketLink(client, new FrameReader(client.Stream, maxBytes: 0));
            // Watches do not need the server.
            Connection = new Connection(null!, local, link, new SessionResult(1, 1, 10_000, [], 0), isReadOnly: false);
        }

        public Connection Connection { get; }

        /// <summary>Returns the events that the client has got.</summary>
        public List<string> Events()
        {
            lock (local.Gate)
                Connection.Send(TreeEventType.Created, End);
            var events = new List<string>();
            while (true)
            {
                var length = new byte[sizeof(int)];
                socket.GetStream().ReadExactly(length);
                var frame = new byte[new RecordReader(length).Int()];
                socket.GetStream().ReadExactly(frame);
                var reader = new RecordReader(frame);
                Assert.Equal(new ReplyHeader(-1, -1, 0), ReplyHeader.Read(ref reader));
                var change = WatcherEvent.Read(ref reader);
                if (change.Path == End)
                    return events;
                events.Add($"{(TreeEventType)change.Type} {change.Path}");
            }
        }

        public void Dispose()
        {
            lock (local.Gate)
                Connection.Close();
            socket.Dispose();
        }
    }
}
