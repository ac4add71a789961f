using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Values;

/// <summary>The forms of JSON that the default codec of registers reads.</summary>
public sealed class StoredJsonSpec
{
    private const string Saved = "{\n  \"MaxItems\": 5,\n  \"Shop\": \"Café\"\n}\n";

    [Fact]
    public Task A_saved_file_gives_its_value_or_an_error_that_names_the_key() => RunAsync(async (cluster, paxos) =>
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
        Assert.Empty(Warnings(cluster));

        byte[][] broken =
        [
            [], [.. Encoding.UTF8.Preamble], Encoding.Latin1.GetBytes(Saved), Encoding.Unicode.GetBytes(Saved), [0xFF, 0xFE, 0x35],
            Encoding.UTF8.GetBytes($"{Saved}\u001A"), Encoding.UTF8.GetBytes(Saved.Replace('"', '“')), "{MaxItems:5}"u8.ToArray(),
            Encoding.UTF8.GetBytes(Saved + Saved), """{"maxItems":"six",}"""u8.ToArray(),
        ];
        foreach (var file in broken)
        {
            var version = (await paxos.Registers.WriteAsync("key", file)).Version;
            var failure = await Assert.ThrowsAsync<FormatException>(() => paxos.Register<Limits>("key").ReadAsync());
            Assert.StartsWith($"The register 'key' is unreadable at version {version}.", failure.Message, StringComparison.Ordinal);
        }
    });

    [Fact]
    public Task A_name_in_another_case_counts_unless_an_exact_one_does() => RunAsync(async (cluster, paxos) =>
    {
        await ExpectAsync<Twins>("""{"ID":1,"Id":2,"size":3}""", """{"Id":2,"ID":1,"Size":3}""");
        await ExpectAsync<Dictionary<string, Point?[]>>("""{"a":[{"x":1},null],"A":[]}""", """{"a":[{"X":1},null],"A":[]}""");
        await ExpectAsync<Shape>("""{"kind":"dot","at":{"x":1}}""", """{"Kind":"dot","At":{"X":1}}""");
        await ExpectAsync<Open>("""{"count":2,"Count":1,"more":{"x":1,}}""", """{"Count":1,"count":2,"more":{"x":1}}""");
        await ExpectAsync<Open>("""{"count":2}""", """{"Count":2}""");
        await ExpectAsync<Pruned>("""{"count":2,"Old":1}""", """{"Count":2}""");
        await ExpectAsync<int>("\uFEFF5 // five", "5");
        Assert.Empty(Warnings(cluster));

        await ExpectAsync<Point>("""{"X":1,"x":2}""", """{"X":1}""");
        await ExpectAsync<Point[]>("""[{"x":"two","X":1}]""", """[{"X":1}]""");
        await ExpectAsync<Twins>("""{"id":1}""", """{"Id":0,"ID":0,"Size":0}""");
        await ExpectAsync<Limits>("""{"maxItems":"six","shop":"a"}""", """{"MaxItems":0,"Shop":"a"}""");
        Assert.Equal(["$.x", "$[0].x", "$.id", "$.maxItems"], WarnedPaths(cluster));

        async Task ExpectAsync<T>(string stored, string expected)
        {
            await paxos.Register<string>("key").WriteAsync(stored);
            await paxos.Register<T>("key").UpdateAsync(old => old!);
            Assert.Equal(expected, (await paxos.Register<string>("key").ReadAsync())!.Value);
        }
    });

    [Fact]
    public Task A_property_that_the_type_cannot_read_has_a_warning_of_its_own() => RunAsync(async (cluster, paxos) =>
    {
        for (var i = 0; i < 2; i++)
        {
            await ReadAsync<Pruned>(paxos, """{"count":"six"}""");
            Assert.Equal("count", Assert.Single((await ReadAsync<Open>(paxos, """{"count":"six"}""")).Others!).Key);
            await ReadAsync<Limits>(paxos, """{"$schema":"s","maxItems":"six"}""");
            await ReadAsync<Limits>(paxos, """{"SHOP":1,"MAXITEMS":"six"}""");
            await ReadAsync<Point>(paxos, """{"x":"six"}""");
            await ReadAsync<Point>(paxos, """{"x":"six", "Y":1,"":2}""");
        }

        Assert.Equal(["$.count", "$.count", "$.maxItems", "$.$schema", "$.SHOP", "$.x", "$.Y"], WarnedPaths(cluster).Select(Dotted));
        Assert.All(Warnings(cluster), line => Assert.StartsWith("The register 'key' has the property", line, StringComparison.Ordinal));
        Assert.All(Warnings(cluster), line => Assert.Contains("Reads ignore it, and an update erases it", line, StringComparison.Ordinal));

        static string Dotted(string path) => path.Replace("['", ".", StringComparison.Ordinal).TrimEnd('\'', ']');
    });

    [Theory]
    [InlineData("""{"Items":[{"x":1},{"x":2},{"x":"no"}]}""", "1 2 0", "$.Items[2].x")]
    [InlineData("""{"items":[{"x":"no"},{"x":2},{"x":[]}],"size":1}""", "0 2 0", "$.items[0].x")]
    [InlineData("""{"size":"no","items":[{"x":1}]}""", "1", "$.size")]
    [InlineData("""{"items":[{"x":1},5],"size":1}""", "", "$.items")]
    public Task Only_the_failing_occurrence_is_ignored_and_named(string stored, string read, string path) =>
        RunAsync(async (cluster, paxos) =>
        {
            Assert.Equal(read, string.Join(' ', (await ReadAsync<Box>(paxos, stored)).Items?.Select(item => item.X) ?? []));
            Assert.Equal([path], WarnedPaths(cluster));
        });

    [Fact]
    public Task Odd_names_neither_hide_the_others_nor_reach_a_message() => RunAsync(async (_, paxos) =>
    {
        await paxos.Registers.WriteAsync("key", Encoding.Latin1.GetBytes("""{"grösse":1,"maxItems":5}"""));
        Assert.Equal(5, (await paxos.Register<Limits>("key").ReadAsync())!.Value.MaxItems);

        var repeated = string.Join(',', Enumerable.Repeat("\"maxItems\":6", 75_000));
        Assert.Equal(6, (await ReadAsync<Limits>(paxos, $"{{{repeated}}}")).MaxItems);

        var forged = """{"x\u001b[2J\n[ERROR] forged":"no"}""";
        var failure = await Assert.ThrowsAsync<FormatException>(() => ReadAsync<Dictionary<string, int>>(paxos, forged));
        Assert.Contains("forged", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(failure.Message, char.IsControl);
    });

    [Fact]
    public Task The_cost_of_failing_occurrences_is_linear_in_the_size() => RunAsync(async (cluster, paxos) =>
    {
        var prices = Enumerable.Range(1, 600).Select(price => price % 3 == 0 ? 0 : price).ToList();
        var items = prices.Select(price => price == 0 ? """{"price":"x"}""" : $$"""{"price":{{price}}}""");

        var read = await ReadAsync<Counted[]>(paxos, $"[{string.Join(',', items)}]");

        Assert.Equal(prices, read.Select(item => item.Price));
        Assert.Equal(["$[2].price"], WarnedPaths(cluster));
        Assert.InRange(Counted.Created, prices.Count, 6 * prices.Count);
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
    public Task A_codec_that_the_app_passes_stays_strict_and_warns() => RunAsync(async (cluster, paxos) =>
    {
        var (text, strict) = (paxos.Register<string>("key"), paxos.Register("key", new JsonCodec<Point>()));
        foreach (var stored in (string[])["\uFEFF{}", "{} // none", """{"X":1,}"""])
        {
            await text.WriteAsync(stored);
            await Assert.ThrowsAsync<FormatException>(() => strict.ReadAsync());
        }

        await text.WriteAsync("""{"x":1}""");
        Assert.Equal(0, (await strict.ReadAsync())!.Value.X);
        Assert.Single(Warnings(cluster));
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

    private static IEnumerable<string> Warnings(SimulatedCluster cluster) =>
        cluster.LogOf("a").Select(entry => $"{entry.Message}").Where(line => line.Contains("Reads ignore", StringComparison.Ordinal));

    private static IEnumerable<string> WarnedPaths(SimulatedCluster cluster) =>
        Warnings(cluster).Select(line => line.Split("property ")[1].Split(' ')[0]);

    private static async Task<T> ReadAsync<T>(IPaxos paxos, string stored)
    {
        await paxos.Register<string>("key").WriteAsync(stored);
        return (await paxos.Register<T>("key").ReadAsync())!.Value;
    }

    private sealed record Limits(int MaxItems, string Shop);

    private record struct Point(int X);

    private sealed record Box(Point[]? Items, int Size);

    private sealed class Counted
    {
        public Counted() => Created++;

        public static int Created { get; private set; }

        public int Price { get; set; }
    }

    private sealed class Twins
    {
        public int Id { get; set; }

        public int ID { get; set; }

        public int Size { get; set; }
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "Kind")]
    [JsonDerivedType(typeof(Dot), "dot")]
    private abstract record Shape;

    private sealed record Dot(Point At) : Shape;

    private sealed record Open(int Count)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; init; }
    }

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    private sealed record Pruned(int Count);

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
