using System.Text;
using System.Text.Json;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Values;

/// <summary>The forms of JSON that the default codec of registers reads.</summary>
public sealed class StoredJsonSpec
{
    private const string Saved = "{\n  \"MaxItems\": 5,\n  \"Shop\": \"Café\"\n}\n";

    [Fact]
    public Task A_saved_file_gives_its_value_or_an_error_that_names_the_key() => RunAsync(async (_, paxos) =>
    {
        string[] texts =
        [
            Saved, Saved.ReplaceLineEndings("\r\n"), Saved.ReplaceLineEndings("\r"), $"\n\t{Saved}  \n\n",
            $"// for staging\r\n{Saved}// end",
            """{ /* five */ "maxItems": 5, "SHOP": "Café", }""", """{"\u006daxItems":5,"shop":"Caf\u00e9"}""",
        ];
        Encoding[] marked = [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32, new UTF32Encoding(true, true)];
        var files = texts.SelectMany(text => marked.Select(encoding => (byte[])[.. encoding.Preamble, .. encoding.GetBytes(text)]));
        foreach (var file in files.Concat(texts.Select(Encoding.UTF8.GetBytes)))
        {
            await paxos.Registers.WriteAsync("key", file);
            Assert.Equal(new Limits(5, "Café"), (await paxos.Register<Limits>("key").ReadAsync())!.Value);
        }

        byte[][] broken =
        [
            [], [.. Encoding.UTF8.Preamble], Encoding.Latin1.GetBytes(Saved), Encoding.Unicode.GetBytes(Saved), [0xFF, 0xFE, 0x35],
            Encoding.UTF8.GetBytes($"{Saved}\u001A"), Encoding.UTF8.GetBytes(Saved.Replace('"', '“')), "{MaxItems:5}"u8.ToArray(),
            Encoding.UTF8.GetBytes(Saved + Saved), """{"maxItems":"six"}"""u8.ToArray(),
            Encoding.Latin1.GetBytes("""{"grösse":1,"maxItems":5}"""),
        ];
        foreach (var file in broken)
        {
            var version = (await paxos.Registers.WriteAsync("key", file)).Version;
            var failure = await Assert.ThrowsAsync<FormatException>(() => paxos.Register<Limits>("key").ReadAsync());
            Assert.StartsWith($"The register 'key' is unreadable at version {version}.", failure.Message, StringComparison.Ordinal);
        }
    });

    [Theory]
    [InlineData("{}", """{"Paused":true}""")]
    [InlineData("""{"paused":false}""", """{"paused":true}""")]
    [InlineData("""{"MaxRunning":5}""", """{"MaxRunning":5,"Paused":true}""")]
    [InlineData(null, """{"MaxRunning":null,"Paused":true}""")]
    public Task An_update_gives_no_value_to_an_absent_nullable_property(string? stored, string expected) => RunAsync(async (_, paxos) =>
    {
        if (stored is not null)
            await paxos.Register<string>("tenants/acme").WriteAsync(stored);

        await paxos.Register<Overrides>("tenants/acme").UpdateAsync(old => (old ?? new()) with { Paused = true });

        Assert.Equal(expected, (await paxos.Register<string>("tenants/acme").ReadAsync())!.Value);
    });

    [Fact]
    public Task An_odd_name_does_not_reach_a_message() => RunAsync(async (_, paxos) =>
    {
        var forged = """{"x\u001b[2J\n[ERROR] forged":"no"}""";
        var failure = await Assert.ThrowsAsync<FormatException>(() => ReadAsync<Dictionary<string, int>>(paxos, forged));
        Assert.Contains("forged", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(failure.Message, char.IsControl);
    });

    [Fact]
    public Task Every_call_stores_an_enum_by_name_and_refuses_a_changed_value() => RunAsync(async (cluster, paxos) =>
    {
        var (probe, tags) = (cluster.CreateTestProbe("a"), new HashSet<string>(StringComparer.OrdinalIgnoreCase));
        var system = cluster.System("a");

        await paxos.Register<DayOfWeek>("days/write").WriteAsync(DayOfWeek.Friday);
        await paxos.Register<DayOfWeek>("days/update").UpdateAsync(_ => DayOfWeek.Friday);
        probe.Send(system.ActorOf(PaxosGateway.Props(paxos)), new Put<DayOfWeek>("days/put", DayOfWeek.Friday));
        probe.Send(system.ActorOf(CoordinationGateway.Props(paxos)), new PutEphemeral<DayOfWeek>("days/held", DayOfWeek.Friday, probe.Ref));

        await using var days = await paxos.Registers.OpenViewAsync<string>("days/");
        var all = await days.WaitUntilAsync(state => state.Items.Count == 4);
        Assert.All(all.Items.Values, day => Assert.Equal("\"Friday\"", day.Value));

        await Assert.ThrowsAsync<ArgumentException>(() => paxos.Register<HashSet<string>>("tags").WriteAsync(tags));
        await Assert.ThrowsAsync<ArgumentException>(() => paxos.Register("tags", new JsonCodec<HashSet<string>>()).UpdateAsync(_ => tags));
        Assert.Null(await paxos.Registers.ReadAsync("tags"));
    });

    [Fact]
    public Task An_exception_keeps_all_that_a_filter_can_test() => RunAsync(async (_, paxos) =>
    {
        await paxos.Register<int>("key").WriteAsync(1);
        var inner = new TimeoutException();
        Exception[] table =
        [
            new ArgumentException("no", "size", inner), new ArgumentNullException("size"), new ArgumentOutOfRangeException("size", 7, "no"),
            new IOException("no", hresult: 7), new FormatException("no", inner), new JsonException("no", "$.a", 1, 2, inner),
            new FileNotFoundException("no", "file"), new ObjectDisposedException("pool"), new AggregateException(inner, inner),
        ];
        foreach (var thrown in table)
        {
            (thrown.Data["code"], thrown.HelpLink) = (7, "help");
            var caught = await Assert.ThrowsAsync(thrown.GetType(), () => paxos.Register("key", new Throwing(thrown)).ReadAsync());

            var kept = thrown.GetType().GetProperties().Where(each => each.Name is not ("Message" or "StackTrace" or "TargetSite"));
            Assert.All(kept, property => Assert.Equal(property.GetValue(thrown), property.GetValue(caught)));
            Assert.EndsWith(thrown.Message, caught.Message, StringComparison.Ordinal);
            Assert.StartsWith("The register 'key'", $"{caught.Data["Register"] ?? caught.Message}", StringComparison.Ordinal);
        }

        var failure = await Assert.ThrowsAsync<FormatException>(() => ReadAsync<Point>(paxos, "?"));
        Assert.IsAssignableFrom<JsonException>(failure.InnerException);
    });

    [Fact]
    public Task A_codec_with_options_of_the_app_follows_them() => RunAsync(async (_, paxos) =>
    {
        var (text, strict) = (paxos.Register<string>("key"), paxos.Register("key", new JsonCodec<Point>(new())));
        foreach (var stored in (string[])["\uFEFF{}", "{} // none", """{"X":1,}"""])
        {
            await text.WriteAsync(stored);
            await Assert.ThrowsAsync<FormatException>(() => strict.ReadAsync());
        }

        await text.WriteAsync("""{"x":1}""");
        Assert.Equal(0, (await strict.ReadAsync())!.Value.X);
    });

    [Fact]
    public Task The_exception_of_an_own_codec_keeps_its_type_and_names_the_key() => RunAsync(async (_, paxos) =>
    {
        var version = (await paxos.Register<int>("key").WriteAsync(1)).Version;
        foreach (var thrown in new Exception[] { new JsonException("no"), new InvalidDataException("no"), new CodedException(7) })
        {
            var caught = await Assert.ThrowsAsync(thrown.GetType(), () => paxos.Register("key", new Throwing(thrown)).ReadAsync());
            var text = caught is CodedException { Code: 7 } ? $"{caught.Data["Register"]}" : caught.Message;
            Assert.Contains($"'key' is unreadable at version {version}", text, StringComparison.Ordinal);
        }
    });

    private static Task RunAsync(Func<SimulatedCluster, IPaxos, Task> test) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        await test(cluster, cluster["a"]);
    });

    private static async Task<T> ReadAsync<T>(IPaxos paxos, string stored)
    {
        await paxos.Register<string>("key").WriteAsync(stored);
        return (await paxos.Register<T>("key").ReadAsync())!.Value;
    }

    private sealed record Limits(int MaxItems, string Shop);

    private sealed record Overrides(int? MaxRunning = null, bool? Paused = null);

    private record struct Point(int X);

    private sealed class CodedException(int code) : Exception
    {
        public int Code => code;
    }

    private sealed class Throwing(Exception failure) : ICodec<int>
    {
        public ReadOnlyMemory<byte> Encode(int value) => throw failure;

        public int Decode(ReadOnlyMemory<byte> bytes) => throw failure;
    }
}
