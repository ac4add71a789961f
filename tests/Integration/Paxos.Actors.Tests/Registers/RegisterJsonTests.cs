using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;

namespace Paxos.Actors.Tests;

/// <summary>A register reads as its author meant it, or is unreadable. The texts have single quotes in place of double quotes.</summary>
public sealed class RegisterJsonTests
{
    private static readonly DateTime Day = new(2027, 1, 25);

    private enum Mode { Open, Maintenance, Closed, Shut = Closed, [JsonStringEnumMemberName("on-hold")] OnHold = 8 }

    [Flags]
    private enum Access { Read = 1, Write = 2 }

    private enum Unit { Mb, MB }

    [JsonConverter(typeof(JsonNumberEnumConverter<Numbered>))]
    private enum Numbered { Zero, One }

    [Fact]
    public void Scalars_read_as_people_write_them()
    {
        Reads(new Shop(Mode.Maintenance, 1500), "{'mode':'maintenance','maxItems':'1500'}", "{'MAXITEMS':1500, /* a */ 'Mode':1,}");
        Reads<bool?>(true, "true", "'true'", "'True'");
        Reads(new Box<string>("1.50"), "{'item':1.50}");
        Reads(1.5m, "'1.5'", "\uFEFF1.5 // euros");
        Reads(TimeSpan.FromSeconds(30), "'00:00:30'");
        Reads<Shop?>(null, "null");
        Refuses<bool>("'yes'", "''", "1", "null");
        Refuses<int>("'six'", "'1,500'", "'1.500'", "1.5", "''", "null", "true", "3000000000");
        Refuses<decimal>("'1,5'");
        Refuses<TimeSpan>("'30'", "'00:30'", "30", "'24:00:00'");
        Refuses<Shop>("{'mode':0,'maxItems':'six'}", "{'mode':0,'maxItems':null}", "{'mode':null,'maxItems':1}", "[]", "", "{'Mode':");
    }

    [Fact]
    public void An_enum_reads_from_its_name_or_its_number()
    {
        Reads(Mode.Closed, "'Closed'", "'shut'", "2", "'2'");
        Reads<Mode?>(Mode.OnHold, "'on-hold'", "'ON-HOLD'");
        Reads((Mode)99, "99");
        Reads(Access.Read | Access.Write, "'read, Write'", "3");
        Reads(Unit.MB, "'MB'");
        Assert.Equal([Mode.Open, Mode.Closed], Read<Dictionary<Mode, int>>("{'open':1,'2':1}").Keys);
        Refuses<Mode>("'Opne'", "''", "' '", "'Maintenance, Closed'", "1.5", "true", "null");
        Refuses<Access>("'Read, Delete'", "''");
        Refuses<Unit>("'mb'");
        Refuses<Dictionary<Mode, int>>("{'Opne':1}", "{'Maintenance,Closed':1}", "{'Open':1,'open':2}", "{'Open':1,'0':2}");
    }

    [Fact]
    public void A_register_stores_an_enum_by_name_unless_the_app_has_a_converter()
    {
        Assert.Equal("{'Mode':'Maintenance','MaxItems':1}", Written(new Shop(Mode.Maintenance, 1)));
        Assert.Equal("['on-hold',99,null]", Written<Mode?[]>([Mode.OnHold, (Mode)99, null]));
        Assert.Equal("['Read, Write',0,5]", Written<Access[]>([Access.Read | Access.Write, 0, (Access)5]));
        Assert.Equal("{'Mode':1,'Other':1}", Written(new Converted(Mode.Maintenance, Numbered.One)));
        Assert.Equal("1"u8, Codecs.For<Mode>().Encode(Mode.Maintenance).Span);
        Assert.Throws<FormatException>(() => Codecs.For<Mode>().Decode(Bytes("'Open'")));
    }

    [Fact]
    public void The_codec_of_the_upgrade_step_works_beside_the_earlier_release_and_beside_the_default_codec()
    {
        var (shop, step) = (new Shop(Mode.Maintenance, 1), Codecs.ForRegister(new JsonCodec<Shop>()));
        var named = Codecs.ForRegister<Shop>().Encode(shop);

        // Release 0.4.0 reads with the serializer's defaults.
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<Shop>(named.Span));
        Assert.Equal(shop, JsonSerializer.Deserialize<Shop>(step.Encode(shop).Span));
        Assert.Equal(shop, step.Decode(named));
        Assert.Equal(shop, step.Decode(Bytes("{'mode':'maintenance','maxItems':'1'}")));
        Assert.Equal(shop, Codecs.ForRegister<Shop>().Decode(step.Encode(shop)));
    }

    [Fact]
    public void A_date_reads_only_if_it_means_one_day()
    {
        string[] days =
        [
            "'2027-01-25'", "'2027/1/25'", "'01/25/2027'", "'25.01.2027'", "'25 Jan 2027'", "'25-Jan-2027'", "'January 25, 2027'",
            "'Monday, 25 January 2027'",
        ];
        string[] doubtful =
        [
            "'01/02/2027'", "'1.2.2027'", "'25/01/27'", "'Jan 25'", "'Jan 2027'", "'2027-01'", "'08:00'", "''", "20270125", "null",
            "'2027-02-30'", "'Tue, 25 Jan 2027'",
        ];
        Reads(Day, days);
        Reads(DateOnly.FromDateTime(Day), days);
        Reads(new DateTime(2027, 1, 2, 8, 0, 0), "'2027-01-02 08:00'", "'2027/01/02 8:00 AM'");
        Reads(new DateTimeOffset(Day, TimeSpan.Zero), "'Mon, 25 Jan 2027 00:00:00 GMT'", "'2027-01-25 01:00:00+01:00'");
        Assert.Equal(DateTimeKind.Utc, Read<DateTime>("'Mon, 25 Jan 2027 00:00:00 GMT'").Kind);
        Refuses<DateTime>(doubtful);
        Refuses<DateTimeOffset>(doubtful);
        Refuses<DateOnly>([.. doubtful, "'2027-01-25T23:00:00-05:00'"]);
    }

    [Fact]
    public void A_missing_parameter_is_refused_only_beside_an_unknown_name()
    {
        Reads(new Shop(Mode.Open, 0), "{}", "{'mode':0}", "{'Mode':0,'MaxItems':0,'New':{'a':[1]}}");
        Reads(new Defaults(1, null), "{'count':1,'New':1}");
        Reads(new Box<string?>(null), "{'Email':null}", "{'a': /* none */ null,'b':null}");
        Reads(new Box<Point[]?>(null), "{'Other':null}");
        Refuses<Box<string?>>("{'a':null,'b':0}", "{'a':[null]}", "{'a':'null'}", "{'a':");
        Refuses<Shop>("{'Mode':0,'MaxItem':6}", "{'max_items':6,'mode':0}");
        Refuses<Box<Dictionary<string, Point?[]>>>("{'item':{'a':[null,{'y':1}]}}");
        Refuses<Shape>("{'Kind':'dot','a':{'X':1}}");
        Refuses<Open>("{'Cuont':1}");
        Assert.Contains(
            "'MaxItem' in line 2 is unknown to Shop, and 'MaxItems' is missing",
            Assert.Throws<FormatException>(() => Read<Shop>("{'Mode':0,\n'MaxItem':6}")).Message);
    }

    [Fact]
    public void A_name_counts_in_any_case_but_only_once()
    {
        Reads(new Twins { Id = 2, ID = 1, Size = 3 }, "{'ID':1,'Id':2,'size':3}", "{'\\u0073ize':3,'ID':1,'Id':2}");
        Reads<Shape>(new Dot(new(1)), "{'kind':'dot','at':{'x':1}}", "{'at':{'x':1},'KIND':'dot'}");
        Reads<Shape>(new Shape(), "{}");
        Assert.Equal(2, Read<Open>("{'count':2}").Count);
        Assert.Equal(["a", "A"], Read<Dictionary<string, Point>>("{'a':{'x':1},'A':{'x':1}}").Keys);
        Refuses<Point>("{'X':1,'x':2}", "{'X':1,'X':2}", "{'\\ud800':1}");
        Refuses<Twins>("{'id':1}", "{'size':1,'SIZE':2}");
        Refuses<Shape>("{'Kind':'line'}", "{'Kind':'dot','kind':'dot','At':{}}");
        Refuses<Dictionary<string, int>>("{'a':1,'b':1,'\\u0061':2}");
    }

    [Fact]
    public void A_stored_value_that_no_setter_takes_is_refused()
    {
        Assert.Equal(4, Read<Unset>("{'Upper':'A','Name':'a','hosts':[],'Secret':null,'Port':80,'Twice':7,'Filled':[4]}").Filled[0]);
        Refuses<Unset[]>("[{'hosts':['a']}]", "[{'Secret':'s'}]", "[{'port':8080}]", "[{'Tags':['a']}]", "[{'Upper':'B','Name':'a'}]");
        Refuses<Unset>("{'modes':['Open','Closed']}");
        Refuses<(int, int)>("{'item1':1}");
        Assert.Contains("Unset.Port", Assert.Throws<FormatException>(() => Read<Unset>("{'Port':1}")).Message);
    }

    [Fact]
    public void Whatever_the_earlier_release_wrote_reads_as_the_same_value()
    {
        var others = new Dictionary<string, JsonElement> { ["count"] = JsonSerializer.SerializeToElement("two") };

        Survives(new Open(1) { Others = others });
        Survives(new Twins { Id = 1, ID = 2 });
        Survives<Shape[]>([new Dot(new(1)), new Labelled("x"), new Shape()]);
        Survives(new Unset { Name = "a" });
        Survives(new Defaults(1, null));
        Survives(new Dictionary<Mode, Access> { [Mode.OnHold] = 0, [(Mode)3] = (Access)7, [Mode.Shut] = Access.Read });
        Survives(new Dictionary<Access, Unit> { [Access.Read | Access.Write] = Unit.MB, [0] = Unit.Mb });
        Survives(new Dictionary<DateTime, TimeSpan> { [DateTime.MaxValue] = TimeSpan.MinValue, [Day] = TimeSpan.Zero });
        Survives(new Dictionary<bool, DateOnly?> { [true] = DateOnly.MinValue, [false] = null });
        Survives(new Dictionary<string, string?> { ["é<"] = "\"😀", [new string('k', 300)] = null });
        Survives(new Box<DateTimeOffset>(DateTimeOffset.MinValue));
        Survives(new Box<WatchPosition?>(WatchPosition.EndOf(7)));
        Survives(new KeyValuePair<string, byte[]>("a", [1]));

        static void Survives<T>(T value)
        {
            var (earlier, codec) = (JsonSerializer.Serialize(value), Codecs.ForRegister<T>());
            Assert.Equal(earlier, JsonSerializer.Serialize(codec.Decode(Encoding.UTF8.GetBytes(earlier))));
            Assert.Equal(earlier, JsonSerializer.Serialize(codec.Decode(codec.Encode(value))));
        }
    }

    [Theory]
    [InlineData("{'mode':'closed','maxItems':'1'}", true)]
    [InlineData("{'mode':2,'maxItems':'six'}", false)]
    [InlineData("{'mode':2,'maxItem':1}", false)]
    public void A_large_read_allocates_at_most_twice_as_much_as_the_strict_codec(string last, bool isReadable)
    {
        var strict = Allocated(Codecs.For<Shop[]>(), "{'Mode':2,'MaxItems':1}", "{}", isReadable: true);

        Assert.InRange(Allocated(Codecs.ForRegister<Shop[]>(), "{'mode':'closed','maxItems':'1'}", last, isReadable), 0, 2 * strict);

        static long Allocated(ICodec<Shop[]> codec, string item, string last, bool isReadable)
        {
            codec.Decode(Bytes($"[{item}]"));
            var bytes = Bytes($"[{string.Join(',', Enumerable.Repeat(item, 30_000))},{last}]");
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal(isReadable, Record.Exception(() => codec.Decode(bytes)) is null);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));

    private static T Read<T>(string text) => Codecs.ForRegister<T>().Decode(Bytes(text));

    private static string Written<T>(T value) => Encoding.UTF8.GetString(Codecs.ForRegister<T>().Encode(value).Span).Replace('"', '\'');

    private static void Reads<T>(T expected, params string[] texts) => Assert.All(texts, text => Assert.Equal(expected, Read<T>(text)));

    private static void Refuses<T>(params string[] texts) => Assert.All(texts, text => Assert.Throws<FormatException>(() => Read<T>(text)));

    private sealed record Shop(Mode Mode, int MaxItems);

    private sealed record Box<T>(T Item);

    private record struct Point(int X);

    private sealed record Converted([property: JsonConverter(typeof(JsonNumberEnumConverter<Mode>))] Mode Mode, Numbered Other);

    private sealed record Defaults(
        int Count, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Note, int Size = 5);

    private sealed record Twins
    {
        public int Id { get; init; }

        public int ID { get; init; }

        public int Size { get; init; }
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "Kind")]
    [JsonDerivedType(typeof(Dot), "dot")]
    [JsonDerivedType(typeof(Labelled), 2)]
    private record Shape;

    private sealed record Dot(Point At) : Shape;

    private sealed record Labelled([property: JsonPropertyName("kind")] string Label) : Shape;

    private sealed record Open(int Count)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; init; }
    }

    private sealed class Unset
    {
        private readonly List<string> tags = [];

        public string? Upper { get; private set; }

        public string? Name { get; set => (field, Upper) = (value, value?.ToUpperInvariant()); }

        public List<string> Hosts { get; } = [];

        public IReadOnlyList<string> Tags => tags;

        public IReadOnlySet<Mode> Modes { get; } = new HashSet<Mode> { Mode.Open };

        public string? Secret { get; private set; }

        public int Port { get; } = 80;

        public int Twice => Port * 2;

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<int> Filled { get; } = [];
    }
}
