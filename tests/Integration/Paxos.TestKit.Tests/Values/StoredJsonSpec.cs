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
        Assert.Equal(["$.x", "$[0].x", "$.id", "$.maxItems"], Warnings(cluster).Select(line => line.Split("property ")[1].Split(' ')[0]));

        async Task ExpectAsync<T>(string stored, string expected)
        {
            await paxos.Register<string>("key").WriteAsync(stored);
            await paxos.Register<T>("key").UpdateAsync(old => old!);
            Assert.Equal(expected, (await paxos.Register<string>("key").ReadAsync())!.Value);
        }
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
        cluster.LogOf("a").Select(entry => $"{entry.Message}").Where(line => line.Contains("has dropped", StringComparison.Ordinal));

    private sealed record Limits(int MaxItems, string Shop);

    private record struct Point(int X);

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
