using System.Text;
using System.Text.Json;
using Paxos.Actors.Json;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>A codec without options reads like a register, except in a state machine. The texts have single quotes.</summary>
public sealed class PublicCodecsTests
{
    private static readonly Job Done = new(State.Done, 1);

    private enum State { Queued, Done }

    public static TheoryData<string> Texts =>
    [
        "{'State':'Done','Count':1}", "{'State':1,'Count':1}", "{'state':1,'count':1}", "{'State':1,'Count':'1'} // a",
        "{'State':1,'Other':1}", "{'State':1,'Count':2,'Count':1}", "{'State':'Gone','Count':1}",
    ];

    [Fact]
    public void Only_the_codec_of_registers_writes_the_names_of_enums()
    {
        Assert.Equal(Bytes("{'State':'Done','Count':1}"), RegisterCodec.For<Job>().Encode(Done).ToArray());
        Assert.Equal(Bytes("{'State':1,'Count':1}"), new JsonCodec<Job>().Encode(Done).ToArray());
        Assert.Equal("tea"u8, RegisterCodec.For<string>().Encode("tea").Span);
        Assert.Equal(Done, new JsonCodec<Job>().Decode(RegisterCodec.For<Job>().Encode(Done)));
    }

    [Theory]
    [MemberData(nameof(Texts))]
    public void A_codec_without_options_reads_like_a_register(string text) =>
        Assert.Equal(Outcome(() => RegisterCodec.For<Job>().Decode(Bytes(text))), Outcome(() => new JsonCodec<Job>().Decode(Bytes(text))));

    [Theory]
    [MemberData(nameof(Texts))]
    public void A_machine_reads_with_the_defaults_of_the_serializer(string text)
    {
        var expected = Outcome(() => JsonSerializer.Deserialize<Job>(Bytes(text))!);
        foreach (var codec in (ICodec<Job>[])[Codecs.For<Job>(), new JsonCodec<Job>(), new Wrapper()])
        {
            var machine = new Echo();
            var adapter = new MachineAdapter<Job, Job>(machine, codec, Codecs.ForResults(codec));
            var command = new Value(Bytes(text));

            Assert.Equal(expected is null, adapter.Refuse(command) is not null);
            Assert.Equal(expected, Outcome(() => JsonSerializer.Deserialize<Job>(adapter.Query(command).Bytes.Span)!));
            Assert.Equal(expected, Outcome(() =>
            {
                adapter.Restore(new MemoryStream(Bytes(text)));
                return machine.Restored!;
            }));
        }
        Assert.False(MachineReading.IsActive);
    }

    [Fact]
    public void A_machine_refuses_the_codec_of_registers()
    {
        Action[] uses =
        [
            () => PaxosSetup.Empty.WithMachine("m", () => new Echo(), commands: RegisterCodec.For<Job>()),
            () => PaxosSetup.Empty.WithMachine("m", () => new Echo(), results: RegisterCodec.For<Job>()),
            () => _ = new Keeper(RegisterCodec.For<Job>()),
        ];
        Assert.All(uses, use => Assert.Contains("codec of registers", Assert.Throws<ArgumentException>(use).Message));
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));

    private static Job? Outcome(Func<Job> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            return null;
        }
    }

    private sealed record Job(State State, int Count);

    private sealed class Wrapper : ICodec<Job>
    {
        private readonly JsonCodec<Job> json = new();

        public ReadOnlyMemory<byte> Encode(Job value) => json.Encode(value);

        public Job Decode(ReadOnlyMemory<byte> bytes) => json.Decode(bytes);
    }

    private sealed class Echo : StateMachine<Job, Job>
    {
        public Job? Restored { get; private set; }

        public override Job Apply(Job command, in Context context) => command;

        public override Job Query(Job question) => question;

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot) => Restored = new JsonCodec<Job>().Decode(((MemoryStream)snapshot).ToArray());
    }

    private sealed class Keeper(ICodec<Job> codec) : StateMachine<Job, Job, Job>(Done, codec)
    {
        public override Job Apply(Job command, in Context context) => State = command;
    }
}
