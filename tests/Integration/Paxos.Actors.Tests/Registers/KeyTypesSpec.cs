using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>How a transaction stores the value of the key "k". The texts have single quotes.</summary>
public sealed class KeyTypesSpec
{
    private const string SoldSeat = "{'$type':'sold','By':'ann'}";
    private const string NewJob = "{'Name':'a','Later':1}";
    private const string Moved = "The type Job lacks the stored property";

    private static readonly JsonCodec<Job> CamelCase = new(JsonSerializerOptions.Web);

    // An outcome is the text that the key then has, or words of the refusal.
    private static readonly Dictionary<string, (string? Stored, Run Run, string Outcome)> Cases = new()
    {
        ["a subtype"] = (SoldSeat, After<Seat>(tx => tx.Set("k", new Free())), "{'$type':'free'}"),
        ["a subtype for an absent key"] = (null, After<Seat>(tx => tx.Set("k", new Sold("ann"))), SoldSeat),
        ["a subtype after a deletion"] = (SoldSeat, After<Seat>(tx => Replace(tx, new Free())), "{'$type':'free'}"),
        ["a null subtype"] = (SoldSeat, After<Seat>(tx => tx.Set("k", (Free?)null)), "null"),
        ["the same subtype with unknown data"] =
            ("{'$type':'sold','By':'a','Later':1}", After<Seat>(tx => tx.Set("k", new Sold("b"))), "{'$type':'sold','By':'b','Later':1}"),
        ["another subtype with unknown data"] =
            ("{'$type':'sold','By':'a','Later':1}", After<Seat>(tx => tx.Set("k", new Free())), "whose type the update has changed"),
        ["the base type after a read of a subtype"] = (null, After<Sold>(tx => tx.Set<Seat>("k", new Sold("ann"))), SoldSeat),
        ["a subtype without a read"] = (null, Blind((tx, _) => tx.Set("k", new Free())), "Set<Seat>"),
        ["a list of a subtype without a read"] = (null, Blind((tx, _) => tx.Set("k", new List<Free> { new() })), "Set<List<Seat>>"),
        ["a type argument without a read"] = (null, Blind((tx, _) => tx.Set("k", Tuple.Create(new Free()))), "Set<Tuple<Seat>>"),
        ["a subtype after a read of text"] = (SoldSeat, After<string>(tx => tx.Set("k", new Free())), "Set<Seat>"),
        ["a subtype with a register"] = (null, Blind((tx, store) => tx.Set(store.Register<Seat>("k"), new Free())), "{'$type':'free'}"),
        ["a register of a subtype"] = (null, Blind((tx, store) => tx.Set(store.Register<Free>("k"), new())), "{}"),
        ["a subtype with its codec"] = (SoldSeat, After<Seat>(tx => tx.Set("k", new Free(), codec: RegisterCodec.For<Free>())), "{}"),
        ["a case of a union"] = ("1", After<Either>(tx => tx.Set("k", "text")), "'text'"),
        ["an int for a long"] = ("7", After<long>(tx => tx.Set("k", 5)), "5"),
        ["a long for a nullable long"] = (null, After<long?>(tx => tx.Set("k", 5L)), "5"),
        ["an array for a list"] = ("[1]", After<List<long>>(tx => tx.Set("k", Enumerable.Range(2, 2).ToArray())), "[2,3]"),
        ["a fraction for a long"] = ("7", After<long>(tx => tx.Set("k", 1.05m)), "Delete before Set"),
        ["a long that an int cannot hold"] = ("7", After<int>(tx => tx.Set("k", long.MaxValue)), "Delete before Set"),
        ["a date for a text"] = ("a", After<string>(tx => tx.Set("k", DateOnly.MinValue)), "Delete before Set"),
        ["a smaller record"] = ("{'Name':'a','Next':null}", After<Chain>(tx => tx.Set("k", new Job("a"))), "Delete before Set"),
        ["a smaller record after a deletion"] = ("{'Name':'a','Next':null}", After<Chain>(tx => Replace(tx, new Job("a"))), "{'Name':'a'}"),
        ["a record after a read of an object"] = ("1", After<object>(tx => tx.Set("k", new Job("a"))), "{'Name':'a'}"),
        ["the codec of the read"] = ("{'name':'a','later':1}", After(tx => tx.Set("k", new Job("b")), CamelCase), "{'name':'b','later':1}"),
        ["another number for a binary codec"] = ("abcd", After(tx => tx.Set("k", (short)0x3132), new Binary()), "\0\012"),

        ["a move to another key"] = (NewJob, With<Job>((tx, job) => Move(tx, job)), "[JsonExtensionData]"),
        ["a move into a list"] = (NewJob, With<Job>((tx, job) => Move(tx, new List<Job> { job })), Moved),
        ["a move out of a deleted list"] = ($"[{NewJob}]", With<List<Job>>((tx, jobs) => Move(tx, jobs[0])), $"{Moved} $[0].Later"),
        ["a move out of a list that stays"] = ($"[{NewJob}]", With<List<Job>>((tx, jobs) => Take(tx, new List<Job>(), jobs[0])), Moved),
        ["a move out of a property"] =
            ($"{{'Name':'c','Next':{NewJob}}}", With<Chain>((tx, chain) => Take(tx, chain with { Next = null }, chain.Next)), Moved),
        ["a move of a known value"] = ("{'Name':'a'}", With<Job>((tx, job) => Move(tx, job)), "absent"),
        ["a move without unknown data"] = ("{'Name':'a','Later':null}", With<Job>((tx, job) => Move(tx, job)), "absent"),
        ["a move with extension data"] = (NewJob, With<OpenJob>((tx, job) => Move(tx, job)), "absent"),
        ["a deletion beside another value"] = (NewJob, With<Job>((tx, _) => Move(tx, new Job("b"))), "absent"),
        ["a copy"] = (NewJob, With<Job>((tx, job) => tx.Set("other", job)), NewJob),
        ["a change beside a copy"] = (NewJob, With<Job>((tx, job) => Take(tx, new Job("b"), job)), "{'Name':'b','Later':1}"),
        ["a deletion before a set of the same key"] = (NewJob, With<Job>(Replace), "{'Name':'a'}"),
        ["a changed item"] = ($"[{NewJob}]", After<List<Job>>(tx => tx.Set("k", new List<Job> { new("b") })), $"{Moved} $[0].Later"),
        ["an item that leaves and returns"] = ($"[{NewJob}]", LeaveAndReturnAsync, Moved),
    };

    private delegate Task Run(TypedTransaction tx, IRegisterStore store);

    public static TheoryData<string> All => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(All))]
    public Task A_set_stores_the_value_with_the_type_of_its_key_or_is_refused(string name) => VirtualTime.RunAsync(async () =>
    {
        var (stored, run, outcome) = Cases[name];
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (store, text) = (cluster["a"].Registers, cluster["a"].Register<string>("k"));
        var before = stored is null ? null : await text.WriteAsync(stored.Replace('\'', '"'));

        var failure = await Record.ExceptionAsync(() => store.TransactAsync(tx => run(tx, store)));

        if (failure is null)
        {
            Assert.Equal(outcome, (await text.ReadAsync())?.Value.Replace('"', '\'') ?? "absent");
            return;
        }
        Assert.Contains(outcome, Assert.IsType<ArgumentException>(failure).Message, StringComparison.Ordinal);
        Assert.Matches("Set|JsonExtensionData|lacks|whose", outcome);
        Assert.Equal(before?.Version ?? 0, (await store.RangeAsync("")).Items.Select(item => item.Version).DefaultIfEmpty().Max());
    });

    [Fact]
    public Task A_register_declares_the_key_and_must_belong_to_the_store() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var app = cluster.StartApp();
        var job = app.Register("k", CamelCase);
        await job.WriteAsync(new("a"));

        await app.Registers.TransactAsync(async tx => tx.Set(job, new((await tx.GetAsync(job))!.Name + "b")));

        Assert.Equal("""{"name":"ab"}""", (await app.Register<string>("k").ReadAsync())!.Value);
        await Assert.ThrowsAsync<ArgumentException>(() => cluster["a"].Registers.TransactAsync(tx => tx.GetAsync(job)));
    });

    [Fact]
    public Task A_message_with_a_derived_type_is_refused_unless_it_has_a_codec() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        (GatewayCall Call, string Remedy)[] calls =
        [
            (new Put<Free>("k", new()), "Put<Seat>"), (new CompareAndSet<Free>("k", 0, new()), "CompareAndSet<Seat>"),
            (new Update<Free>("k", _ => new()), "Update<Seat>"),
        ];

        foreach (var (call, remedy) in calls)
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(() => call.RunAsync(cluster["a"], default));
            Assert.Contains(remedy, refusal.Message, StringComparison.Ordinal);
            Assert.False(new RequestFailed(call, refusal).MayHaveBeenApplied);
        }
        Assert.IsType<PutSuccess>(await new Put<Free>("k", new()) { Codec = RegisterCodec.For<Free>() }.RunAsync(cluster["a"], default));
    });

    private static Run After<T>(Action<TypedTransaction> change, ICodec<T>? codec = null) =>
        async (tx, _) =>
        {
            await tx.GetAsync("k", codec);
            change(tx);
        };

    private static Run With<T>(Action<TypedTransaction, T> change) =>
        async (tx, _) => change(tx, (await tx.GetAsync<T>("k"))!);

    private static Run Blind(Action<TypedTransaction, IRegisterStore> change) => (tx, store) =>
    {
        change(tx, store);
        return Task.CompletedTask;
    };

    private static void Replace<T>(TypedTransaction tx, T value)
    {
        tx.Delete("k");
        tx.Set("k", value);
    }

    private static void Move<T>(TypedTransaction tx, T value)
    {
        tx.Set("other", value);
        tx.Delete("k");
    }

    private static void Take<TRest, T>(TypedTransaction tx, TRest rest, T taken)
    {
        tx.Set("k", rest);
        tx.Set("other", taken);
    }

    private static async Task LeaveAndReturnAsync(TypedTransaction tx, IRegisterStore store)
    {
        var jobs = await tx.GetAsync<List<Job>>("k");
        tx.Set("k", new List<Job>());
        await tx.GetAsync<List<Job>>("k");
        tx.Set("k", jobs);
    }

    [JsonDerivedType(typeof(Free), "free")]
    [JsonDerivedType(typeof(Sold), "sold")]
    private abstract record Seat;

    private sealed record Free : Seat;

    private sealed record Sold(string By) : Seat;

    private union Either(int, string);

    private sealed record Job(string Name);

    private sealed record Chain(string Name, Job? Next);

    private sealed record OpenJob(string Name)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? More { get; init; }
    }

    private sealed class Binary : ICodec<int>
    {
        public ReadOnlyMemory<byte> Encode(int value)
        {
            var bytes = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(bytes, value);
            return bytes;
        }

        public int Decode(ReadOnlyMemory<byte> bytes) => BinaryPrimitives.ReadInt32BigEndian(bytes.Span);
    }
}
