using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Values;

/// <summary>No caller gets a mutable object that somebody else uses.</summary>
public sealed class SharedValuesSpec
{
    private const string Key = "p/a";

    [Fact]
    public Task The_readers_of_a_view_share_only_immutable_values() => RunAsync(async (_, store) =>
    {
        Assert.True(await IsSharedAsync<string>("text"));
        Assert.True(await IsSharedAsync<Box<int>>("""{"Item":1}"""));
        Assert.True(await IsSharedAsync<Box<ImmutableList<string>>>("""{"Item":["x"]}"""));
        Assert.True(await IsSharedAsync<Declared>("""{"Items":[1]}"""));
        Assert.False(await IsSharedAsync<Price>("""{"Cents":1}"""));
        Assert.False(await IsSharedAsync<byte[]>("bytes"));
        Assert.False(await IsSharedAsync<Box<int[]>>("""{"Item":[1]}"""));
        Assert.False(await IsSharedAsync<Box<IReadOnlyList<int>>>("""{"Item":[1]}"""));
        Assert.False(await IsSharedAsync<ImmutableList<Price>>("""[{"Cents":1}]"""));

        async Task<bool> IsSharedAsync<T>(string stored)
            where T : class
        {
            await store.Register<string>(Key).WriteAsync(stored);
            await using var view = await store.OpenViewAsync<T>("p/");
            var items = view.Current.Items;
            T[] read = [items[Key].Value, items.GetValueOrDefault(Key)!.Value, items.Values.Single().Value, items.Single().Value.Value];
            var objects = read.Distinct<object>(ReferenceEqualityComparer.Instance).Count();
            Assert.True(objects is 1 or 4, $"The readers of a {typeof(T)} have {objects} objects.");
            return objects == 1;
        }
    });

    [Fact]
    public Task A_view_decodes_only_the_item_that_is_read() => RunAsync(async (_, store) =>
    {
        var codec = new CountingCodec();
        foreach (var key in (string[])["p/c", "p/a", "p/b"])
            await store.Register<Price>(key).WriteAsync(new() { Cents = 100 });
        await using var view = await store.OpenViewAsync("p/", codec);
        var items = view.Current.Items;

        Assert.Equal(["p/a", "p/b", "p/c"], items.Keys);
        Assert.Equal((3, true, 3), (items.Count, items.ContainsKey(Key), codec.Decoded));
        items[Key].Value.Cents = 90;

        Assert.Equal((100, 5), (items[Key].Value.Cents, codec.Decoded));
    });

    [Fact]
    public Task A_reset_has_the_stored_last_good_value_although_its_readers_have_changed_theirs() => RunAsync(async (cluster, _) =>
    {
        var app = cluster.StartApp();
        await app.ReadyAsync();
        await app.Register<Price>(Key).WriteAsync(new() { Cents = 100 });
        var (gateway, probe) = (cluster.System("app").ActorOf(PaxosGateway.Props(app)), cluster.CreateTestProbe("app"));
        await using var view = await app.Registers.OpenViewAsync<Price>("p/");
        gateway.Tell(new Subscribe<Price>("p/", probe.Ref) { IsPrefix = true }, ActorRefs.Nobody);
        (await probe.ExpectMsgAsync<Changed<Price>>()).Changes[0].Value!.Value.Cents = 90;
        view.Current.Items[Key].Value.Cents = 80;

        await cluster.CrashAsync("a");
        cluster.Pause("app");
        await cluster.Start("a").ReadyAsync();
        foreach (var text in (string[])["x", "y", "z"])
            await cluster["a"].Register<string>(Key).WriteAsync(text);
        cluster.Resume("app");

        var reset = await probe.ExpectMsgAsync<Changed<Price>>(TimeSpan.FromMinutes(1));
        var state = await view.WaitUntilAsync(state => state.Unreadable.ContainsKey(Key));
        Assert.Equal((true, 100, 100), (reset.IsReset, Assert.Single(reset.Changes).Value!.Value.Cents, state.Items[Key].Value.Cents));
    });

    [Fact]
    public Task Callers_and_machines_may_reuse_their_arrays() => ReuseBuffersAsync<byte[]>(bytes => bytes, bytes => bytes[0]);

    [Fact]
    public Task Callers_and_machines_may_reuse_their_memory() =>
        ReuseBuffersAsync<ReadOnlyMemory<byte>>(bytes => bytes, bytes => bytes.Span[0]);

    private static Task ReuseBuffersAsync<T>(Func<byte[], T> wrap, Func<T, byte> first) => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithMachine("echo", () => new BufferedEcho<T>(wrap, first));
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: setup);
        var (echo, buffer) = (cluster["a"].StateMachine<T, T>("echo"), new byte[] { 1 });

        var call = echo.ApplyAsync(wrap(buffer), "first");
        buffer[0] = 2;
        var result = await call;
        await echo.ApplyAsync(wrap(buffer));
        var repeated = await echo.ApplyAsync(wrap([1]), "first");

        Assert.Equal((1, 1), (first(result), first(repeated)));
    });

    private static Task RunAsync(Func<SimulatedCluster, IRegisterStore, Task> test) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, settings: "paxos.log.watch-history-events = 1");
        await test(cluster, cluster["a"].Registers);
    });

    private sealed class Price
    {
        public int Cents { get; set; }
    }

    private sealed record Box<T>(T Item);

    [ImmutableObject(true)]
    private sealed record Declared(IReadOnlyList<int> Items);

    private sealed class BufferedEcho<T>(Func<byte[], T> wrap, Func<T, byte> first) : StateMachine<T, T>
    {
        private readonly byte[] last = [0];

        public override T Apply(T command, in Context context)
        {
            last[0] = first(command);
            return wrap(last);
        }

        public override Action<Stream> Freeze()
        {
            var frozen = last[0];
            return snapshot => snapshot.WriteByte(frozen);
        }

        public override void Restore(Stream snapshot) => snapshot.ReadExactly(last);
    }

    private sealed class CountingCodec : ICodec<Price>
    {
        private readonly JsonCodec<Price> json = new();

        public int Decoded { get; private set; }

        public ReadOnlyMemory<byte> Encode(Price value) => json.Encode(value);

        public Price Decode(ReadOnlyMemory<byte> bytes)
        {
            Decoded++;
            return json.Decode(bytes);
        }
    }
}
