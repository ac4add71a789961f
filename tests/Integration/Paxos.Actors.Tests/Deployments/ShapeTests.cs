using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>Which changes of a type keep a release from starting.</summary>
public sealed class ShapeTests
{
    private const string Misread = "no longer selects the case Noted";

    private static readonly JsonSerializerOptions Names = new() { Converters = { new JsonStringEnumConverter() } };

    private static readonly Dictionary<string, (Func<List<string>> Losses, string? Named)> Changes = new()
    {
        ["a renamed class"] = (Commands<Box<int>, Crate<int>>, null),
        ["a renamed property with its stored name"] = (Commands<Box<int>, KeptName>, null),
        ["an added property"] = (Commands<Box<int>, Larger>, null),
        ["another collection"] = (Commands<List<Box<int>>, Crate<int>[]>, null),
        ["a removed computed property"] = (Commands<Computing, Box<int>>, null),
        ["an appended enum member"] = (Commands<Box<Status>, Box<Appended?>>, null),
        ["a renamed enum member with an alias"] = (Commands<Status, Aliased>, null),
        ["a renumbered enum that is written as names"] = (() => Commands<Status, Inserted>(Names, Names), null),
        ["a renumbered enum whose property writes names"] = (Commands<Named<Status>, Named<Inserted>>, null),
        ["a renumbered enum of keys"] = (Commands<Dictionary<Status, int>, Dictionary<Inserted, int>>, null),
        ["an enum of the runtime"] = (Commands<DayOfWeek, DateTimeKind>, null),
        ["a renamed subtype with its discriminator"] = (Commands<IOne, ITwo>, null),
        ["a recursive type"] = (Commands<Tree<Status>, Tree<Appended>>, null),
        ["an added case"] = (Commands<Classified<Deposit, Box<int>>, Classified<Deposit, Box<int>, Freeze>>, null),
        ["an optional property of a case"] = (Commands<Classified<Deposit, Box<int>>, Classified<Noted, Box<int>>>, null),
        ["a case that fits a recorded one"] = (Commands<Classified<Deposit, Box<int>>, Classified<Noted, Box<int>, Transfer>>, Misread),
        ["such a case in a property"] =
            (Commands<Box<Classified<Deposit, Box<int>>>, Box<Classified<Noted, Box<int>, Transfer>>>, "command.Value(Deposit) no longer"),
        ["such a case beside a type that was alone"] = (Commands<Deposit, Classified<Noted, Transfer>>, Misread),
        ["such a case with a required property"] = (Commands<Classified<Deposit, Box<int>>, Classified<Noted, Box<int>, Required>>, null),
        ["a case beside a property that was always there"] =
            (Commands<Classified<Noted, Box<int>>, Classified<Noted, Box<int>, Transfer>>, null),
        ["a case that fits the commands of an earlier release"] =
            (Commands<Classified<Deposit, Box<int>>, Classified<Noted, Box<int>>, Classified<Noted, Box<int>, Transfer>>, Misread),
        ["a property that is no longer required"] = (
            Commands<Classified<Deposit, Box<int>>, Classified<Noted, Box<int>, Required>, Classified<Noted, Box<int>, Transfer>>, Misread),
        ["a restart after such a case, if no command had the older one"] = (
            Commands<Classified<Deposit, Box<int>>, Classified<Noted, Box<int>, Transfer>, Classified<Noted, Box<int>, Transfer>>, null),
        ["a removed property"] = (Commands<Larger, Box<int>>, "the property command.More is removed"),
        ["an ignored property"] = (Commands<Larger, Ignoring>, "the property command.More is removed"),
        ["a property that is only computed"] = (Commands<Larger, Computing>, "the property command.More is removed"),
        ["a nested property"] = (Commands<Box<List<Larger>>, Box<List<Box<int>>>>, "command.Value[].More"),
        ["a property of a pair"] = (Commands<KeyValuePair<int, Larger>, KeyValuePair<int, Box<int>>>, "command.Value.More"),
        ["another naming policy"] = (() => Commands<Box<int>, Box<int>>(null, JsonSerializerOptions.Web), "command.Value"),
        ["a removed subtype"] = (Commands<ITwo, IOne>, "the type command(2) is removed"),
        ["another name of the discriminator"] = (Commands<IOne, IKind>, "the discriminator command.$type"),
        ["an inserted enum member"] = (Commands<Box<Status>, Box<Inserted>>, "Paid of command.Value is written as 2 instead of 1"),
        ["an inserted member in a recursive type"] = (Commands<Tree<Status>, Tree<Inserted>>, "Paid of command.Value"),
        ["a removed enum member"] = (Commands<Appended, Status>, "Refunded of command is removed"),
        ["a removed member that is written as its name"] = (Commands<Named<Appended>, Named<Status>>, "Refunded of command.Value"),
        ["a removed key"] = (Commands<Dictionary<Appended, int>, Dictionary<Status, int>>, "Refunded of command[key]"),
        ["names instead of numbers"] = (() => Commands<Status, Status>(null, Names), "Open of command is written as its name"),
        ["a respelled member that is written as its number"] = (Commands<Box<Status>, Box<Respelled>>, null),
        ["a respelled member that is written as its name"] = (Commands<Named<Status>, Named<Respelled>>, "Paid of command.Value"),
        ["a respelled key"] = (Commands<Dictionary<Status, int>, Dictionary<Respelled, int>>, "Paid of command[key]"),
        ["a respelled member in the state"] = (States<Status, Respelled, Status>, null),
        ["a member before a respelled one"] = (States<Status, Respelled, Shifted>, "Settled of state is written as 2"),
        ["a wider integer"] = (Commands<Box<int>, Box<long?>>, null),
        ["a decimal instead of an integer"] = (Commands<Box<long>, Box<decimal>>, null),
        ["an enum instead of its number"] = (Commands<Box<int>, Box<Status>>, null),
        ["other bytes"] = (Commands<Box<byte[]>, Box<ReadOnlyMemory<byte>>>, null),
        ["a narrower integer"] = (Commands<Box<long>, Box<int>>, "the type of command.Value changes from Int64 to Int32"),
        ["an unsigned integer"] = (Commands<List<int>, List<ulong>>, "command[] changes from Int32 to UInt64"),
        ["a double instead of a long"] = (Commands<Box<long>, Box<double>>, "from Int64 to Double"),
        ["an integer instead of a decimal"] = (Commands<Box<decimal>, Box<int>>, "from Decimal to Int32"),
        ["a text instead of a number"] = (Commands<Box<int>, Box<string>>, "from Int32 to String"),
        ["a Guid instead of a text"] = (Commands<Box<string>, Box<Guid>>, "from String to Guid"),
        ["another kind of date"] = (Commands<Box<DateTimeOffset>, Box<DateTime>>, "from DateTimeOffset to DateTime"),
        ["an object instead of a number"] = (Commands<Box<int>, Box<Box<int>>>, "from Int32 to an object"),
        ["a dictionary instead of a list"] = (Commands<List<int>, Dictionary<int, int>>, "from a list to a dictionary"),
        ["a value that cannot be null any more"] = (Commands<Box<int?>, Box<int>>, "command.Value is not nullable"),
        ["renamed and reordered cases"] = (Commands<Either<Box<int>, string>, Either<string, Crate<int>>>, null),
        ["a union instead of its case"] = (Commands<Box<Larger>, Box<Either<int, Larger>>>, null),
        ["a case instead of its union"] = (Commands<Either<int, string>, int>, "command(String) changes from String to Int32"),
        ["a removed case"] = (Commands<Either<int, string>, Either<int, bool>>, "the case command(String) is removed"),
        ["a removed property of a case"] = (Commands<Either<Larger, int>, Either<Box<int>, int>>, "command(Larger).More is removed"),
        ["an inserted member in a case of the state"] =
            (States<Either<Box<Status>, int>, Either<Box<Inserted>, int>>, "Paid of state(Box).Value"),
        ["a removed property of the state"] = (States<Box<Box<Status>>, Box<Tree<Status>[]>>, null),
        ["a rollback of a member in the state"] = (States<Status, Appended, Status>, null),
        ["an inserted member in the state"] = (States<Dictionary<string, Status>, Dictionary<string, Inserted>>, "Paid of state[]"),
        ["a removed member in the state"] = (States<Appended, Status>, "Refunded of state is removed"),
        ["a renumbered addition in the state"] = (States<Status, Appended, AppendedTwice>, "Refunded of state is written as 3"),
    };

    private enum Status { Open, Paid }

    private enum Appended { Open, Paid, Refunded }

    private enum AppendedTwice { Open, Paid, Lost, Refunded }

    private enum Inserted { Open, Declined, Paid }

    private enum Respelled { Open, Settled }

    private enum Shifted { Open, Declined, Settled }

    private enum Aliased { Open, Settled, Paid = Settled }

    [JsonDerivedType(typeof(Box<int>), "box")]
    private interface IOne;

    [JsonDerivedType(typeof(Crate<int>), "box")]
    [JsonDerivedType(typeof(Larger), 2)]
    private interface ITwo;

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Box<int>), "box")]
    private interface IKind;

    public static TheoryData<string> AllChanges => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(AllChanges))]
    public void A_change_is_a_loss_only_if_stored_JSON_would_be_misread(string change)
    {
        var (losses, named) = Changes[change];

        if (named is null)
            Assert.Empty(losses());
        else
            Assert.Contains(losses(), loss => loss.Contains(named, StringComparison.Ordinal));
    }

    [Fact]
    public void A_record_without_types_learns_them_from_the_next_release_and_keeps_its_names()
    {
        const string Untyped = """
            {"IsInForce":true,"Commands":[{"Properties":{"Key":1,"Value":2}},{"Properties":{"Item1":3}},{"IsOpaque":true},
            {"Members":{"Open":0,"Paid":1}}]}
            """;
        var old = JsonSerializer.Deserialize(Untyped, ShapeRecordFormat.Default.ShapeRecord)!;
        var release = Release<Respelled, Either<Larger, decimal>>();
        Assert.Empty(old.LossesIn(release));

        var record = Stored(old.AfterStart(release));

        Assert.Empty(record.LossesIn(Release<Status, Either<Larger, decimal>>()));
        Assert.Contains("More", Assert.Single(record.LossesIn(Release<Status, Either<Box<int>, decimal>>())), StringComparison.Ordinal);
        Assert.Contains("to Int32", Assert.Single(record.LossesIn(Release<Status, Either<Larger, int>>())), StringComparison.Ordinal);
        Assert.Equal(["Open", "Paid"], record.Commands!.Single(shape => shape.Members is not null).Members!.Keys);

        static ShapeRecord Release<TEnum, TUnion>() =>
            ShapeRecord.Of(0, ShapeBuilder.Of(new JsonCodec<KeyValuePair<Tuple<TEnum>, TUnion>>()), null);
    }

    [Fact]
    public void A_codec_of_the_app_has_no_shape() => Assert.Null(ShapeBuilder.Of(Codecs.For<string>()));

    private static List<string> Commands<TOld, TNew>() => Commands<TOld, TNew>(null, null);

    private static List<string> Commands<TOld, TNew>(JsonSerializerOptions? old, JsonSerializerOptions? next) =>
        Stored(ShapeRecord.Of(0, ShapeBuilder.Of(new JsonCodec<TOld>(old)), null))
            .LossesIn(ShapeRecord.Of(0, ShapeBuilder.Of(new JsonCodec<TNew>(next)), null));

    private static List<string> Commands<TFirst, TSecond, TThird>()
    {
        var second = ShapeRecord.Of(0, ShapeBuilder.Of(new JsonCodec<TSecond>()), null);
        ShapeComparison.KeepHistory(ShapeBuilder.Of(new JsonCodec<TFirst>()), second.Commands);
        return Stored(second).LossesIn(ShapeRecord.Of(0, ShapeBuilder.Of(new JsonCodec<TThird>()), null));
    }

    private static List<string> States<TOld, TNew>() => States<TOld, TOld, TNew>();

    private static List<string> States<TFirst, TSecond, TThird>() =>
        Stored(State<TFirst>().AfterStart(State<TSecond>())).LossesIn(State<TThird>());

    private static ShapeRecord State<T>() => ShapeRecord.Of(0, null, ShapeBuilder.Of(Codecs.ForState<T>()));

    private static ShapeRecord Stored(ShapeRecord record) => JsonSerializer.Deserialize(
        JsonSerializer.Serialize(record, ShapeRecordFormat.Default.ShapeRecord), ShapeRecordFormat.Default.ShapeRecord)!;

    private union Either<TOne, TOther>(TOne, TOther);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Classified<TOne, TOther>(TOne, TOther);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Classified<TOne, TOther, TThird>(TOne, TOther, TThird);

    private sealed record Deposit(string Account, int Amount);

    private sealed record Noted(string Account, int Amount, string? Note = null);

    private sealed record Transfer(string Account, int Amount, string To);

    private sealed record Required(string Account, int Amount, [property: JsonRequired] string To);

    private sealed record Freeze(string Reason);

    private sealed record Box<T>(T Value) : IOne, IKind;

    private sealed record Crate<T>(T Value) : ITwo;

    private sealed record KeptName([property: JsonPropertyName("Value")] int Amount);

    private sealed record Larger(int Value, int More) : ITwo;

    private sealed record Ignoring(int Value, [property: JsonIgnore] int More);

    private sealed record Computing(int Value)
    {
        public int More => Value + 1;
    }

    private sealed record Named<T>([property: JsonConverter(typeof(JsonStringEnumConverter))] T? Value)
        where T : struct;

    private sealed record Tree<T>(List<Tree<T>> Children, T Value);
}
