using System.Buffers;
using System.Diagnostics.Tracing;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Paxos.Actors.Registers;
using Paxos.Node.Http;

namespace Paxos.Node.Tests.Http;

/// <summary>.NET's shared pool keeps a buffer of each size for each thread. So large JSON must not take its buffers from there.</summary>
public sealed class SharedPoolTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3071)]
    [InlineData(3072)]
    [InlineData(3073)]
    [InlineData(6144)]
    [InlineData(1 << 20)]
    public void A_value_is_written_in_small_buffers(int length)
    {
        var value = new byte[length];
        new Random(length).NextBytes(value);
        var answer = new RegisterTransactionResult(true, 1, [new RegisterStepResult("a", 1, value), new RegisterStepResult("b", 0, null)]);
        using var buffers = new SocketBuffers();
        var pipe = new Pipe(new PipeOptions(buffers));

        var largest = LargestRental(() =>
        {
            using var writer = new Utf8JsonWriter(pipe.Writer);
            JsonSerializer.Serialize(writer, answer, DataJson.Http.RegisterTransactionResult);
        });

        Assert.InRange(largest, 0, SocketBuffers.BufferBytes);
        pipe.Writer.Complete();
        Assert.True(pipe.Reader.TryRead(out var written));
        Assert.Equal(JsonSerializer.Serialize(answer, JsonSerializerOptions.Web), Encoding.UTF8.GetString(written.Buffer));
        var read = JsonSerializer.Deserialize(written.Buffer.ToArray(), DataJson.Http.RegisterTransactionResult)!;
        Assert.Equal(value, read.Results[0].Value!.Value.ToArray());
    }

    [Fact]
    public void A_long_transaction_is_read_in_small_buffers()
    {
        var steps = Enumerable.Range(0, 10_000).Select(i => new { op = "put", key = $"table/{i}", text = "x" });
        var body = JsonSerializer.SerializeToUtf8Bytes(new { then = steps });

        var largest = LargestRental(() => Assert.Equal(10_000, TransactionDocument.Parse(body).Then.Count));

        Assert.InRange(largest, 0, SocketBuffers.BufferBytes);
    }

    [Fact]
    public void A_large_rental_is_noticed() =>
        Assert.Equal(1 << 20, LargestRental(() => ArrayPool<byte>.Shared.Return(ArrayPool<byte>.Shared.Rent(1 << 20))));

    private static int LargestRental(Action action)
    {
        using var rentals = new Rentals();
        action();
        return rentals.Largest;
    }

    private sealed class Rentals : EventListener
    {
        private readonly Thread own = Thread.CurrentThread;

        public int Largest { get; private set; }

        protected override void OnEventSourceCreated(System.Diagnostics.Tracing.EventSource eventSource)
        {
            if (eventSource.Name == "System.Buffers.ArrayPoolEventSource")
                EnableEvents(eventSource, EventLevel.Verbose);
        }

        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            if (Thread.CurrentThread == own && eventData is { EventName: "BufferRented", Payload: [_, int bytes, ..] })
                Largest = Math.Max(Largest, bytes);
        }
    }
}
