using System.Text;
using System.Text.Json;
using Akka.Serialization;
using Paxos.Actors.Messaging;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Apps store positions, so the forms in these tables must stay readable.</summary>
public sealed class WatchPositionTests
{
    private static readonly string[] All =
    [
        "0", "18446744073709551615", "7-00000000000000ab", "7-reset-00000000000000ab", "7-2-0000000c-00000000000000ab",
        "7-2-0000000c-0000000000000000", "18446744073709551614-2147483647-ffffffff-ffffffffffffffff",
    ];

    public static TheoryData<string> Texts => [.. All];

    [Theory]
    [MemberData(nameof(Texts))]
    public void A_position_survives_text_and_JSON(string text)
    {
        var position = WatchPosition.Parse(text);
        var stored = new Checkpoint(position, position);

        Assert.Equal(text, position.ToString());
        Assert.Equal($"\"{text}\"", JsonSerializer.Serialize(position));
        Assert.Equal(stored, JsonSerializer.Deserialize<Checkpoint>(JsonSerializer.Serialize(stored)));
    }

    [Fact]
    public Task A_position_survives_a_register_a_state_machine_and_Akka_without_a_warning() => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithMachine("store", () => new Checkpoints());
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: setup);
        foreach (var position in All.Select(WatchPosition.Parse))
        {
            var (node, stored) = (cluster["a"], new Checkpoint(position, position));
            await node.Register<WatchPosition>("alone").WriteAsync(position);
            await node.Register<Checkpoint>("inside").UpdateAsync(_ => stored);
            await node.StateMachine<WatchPosition, Checkpoint>("store").ApplyAsync(position);
            await cluster.StopAsync("a");
            await (node = cluster.Start("a")).ReadyAsync();

            Assert.Equal(position, (await node.Register<WatchPosition>("alone").ReadAsync())!.Value);
            Assert.Equal(stored, (await node.Register<Checkpoint>("inside").ReadAsync())!.Value);
            Assert.Equal(stored, await node.StateMachine<WatchPosition, Checkpoint>("store").QueryAsync(position));
            var akka = new NewtonSoftJsonSerializer((Akka.Actor.ExtendedActorSystem)cluster.System("a"));
            Assert.All<object>([position, stored], message => Assert.Equal(message, akka.FromBinary(akka.ToBinary(message), null)));
        }
        Assert.DoesNotContain(cluster.LogOf("a"), line => $"{line.Message}".Contains("Checkpoint", StringComparison.Ordinal));
    });

    [Fact]
    public void A_revision_that_an_app_has_stored_reads_as_a_position() =>
        Assert.Equal(new Checkpoint(WatchPosition.EndOf(7), null), Codecs.ForRegister<Checkpoint>().Decode("""{"At":7}"""u8.ToArray()));

    [Theory]
    [InlineData("")]
    [InlineData("latest")]
    [InlineData("-1")]
    [InlineData(" 7")]
    [InlineData("18446744073709551616")]
    [InlineData("7-")]
    [InlineData("7-2")]
    [InlineData("7-reset")]
    [InlineData("7-00000000000000a")]
    [InlineData("7-2-0000000c")]
    [InlineData("7-0-0000000c-00000000000000ab")]
    [InlineData("7-2147483648-0000000c-00000000000000ab")]
    [InlineData("7-2-0000000c-00000000000000ab-1")]
    [InlineData("18446744073709551615-1-0000000c-00000000000000ab")]
    public void Other_text_is_refused(string text)
    {
        Assert.False(WatchPosition.TryParse(text, out _));
        Assert.StartsWith($"'{text}' is no position of a watch.", Assert.Throws<FormatException>(() => WatchPosition.Parse(text)).Message);
        Assert.Throws<FormatException>(() => Codecs.ForRegister<Checkpoint>().Decode(Encoding.UTF8.GetBytes($$"""{"At":"{{text}}"}""")));
    }

    [Fact]
    public void The_hashes_in_a_position_never_change()
    {
        var lineage = new Lineage(Id: 5, Floor: 0);
        var registers = WatchSource.OfRegisters("paxos", lineage, "default", "k/", isPrefix: true);
        var machine = WatchSource.OfMachine("paxos", lineage, "stock");

        Assert.Equal((0x665ec9bacb425076UL, 0xee63d366e21bc95dUL), (registers.Hash, registers.OfFilter));
        Assert.Equal(0xe02ffb15faa0e028UL, machine.Hash);
    }

    [Fact]
    public void The_equality_of_events_ignores_their_positions()
    {
        var position = WatchPosition.Parse("7-00000000000000ab");
        var put = new RegisterEvent(RegisterEventKind.Put, 7, "k", null, 7);
        var (change, notified) = (new Change<int>("k", new(1, 7), 7, false), new MachineEvent<int>(7, "k", false, 1));
        var (batch, changed) = (new RegisterBatch(7, false, [put]), new Changed<int>("k", 7, false, [change]));

        Assert.Equal<object>(
            [put, change, notified, batch, changed],
            [
                put with { Position = position, StartsReset = true }, change with { Position = position },
                notified with { Position = position }, batch with { Position = position }, changed with { Position = position },
            ]);
    }

    public sealed record Checkpoint(WatchPosition At, WatchPosition? Maybe);

    private sealed class Checkpoints() : StateMachine<Checkpoint, WatchPosition, Checkpoint>(new Checkpoint(WatchPosition.EndOf(0), null))
    {
        public override Checkpoint Apply(WatchPosition command, in Context context) => State = new Checkpoint(command, command);

        public override Checkpoint Query(WatchPosition question) => State;
    }
}
