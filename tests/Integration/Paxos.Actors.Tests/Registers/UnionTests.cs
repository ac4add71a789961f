using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Json;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>Each check of a type or a value also looks into the cases of a union.</summary>
public sealed class UnionTests
{
    private static readonly Dictionary<string, (Func<string> Write, string Json)> Values = new()
    {
        ["a number"] = (() => Stored<Either<int, string>>(2), "2"),
        ["a text of digits"] = (() => Stored<Either<int, string>>("2"), "\"2\""),
        ["a boolean beside a text"] = (() => Stored<Either<bool, string>>(false), "false"),
        ["an enum beside a boolean"] = (() => Stored<Either<DayOfWeek, bool>>(DayOfWeek.Monday), "\"Monday\""),
        ["an enum with options"] = (() => Stored<Either<DayOfWeek, bool>>(DayOfWeek.Monday, new(new JsonSerializerOptions())), "1"),
        ["a date beside a number"] = (() => Stored<Either<DateOnly, int?>>(new DateOnly(2027, 1, 2)), "\"2027-01-02\""),
        ["a nullable case"] = (() => Stored<Either<string, int?>>((int?)3), "3"),
        ["no case"] = (() => Stored<Either<int, string>>(default), "null"),
        ["a nullable union"] = (() => Stored<Box<Either<int, string>?>>(new("a")), """{"Item":"a"}"""),
        ["a classified object"] = (() => Stored<Payment>(new Card("1")), """{"Number":"1"}"""),
        ["a classified text"] = (() => Stored<Payment>("7"), "\"7\""),
        ["a classified number"] = (() => Stored<Payment>(7), "7"),
    };

    private static readonly Dictionary<string, (Action Write, string Named)> Losses = new()
    {
        ["a subtype"] = (() => Stored<Payment>(new Voucher("spring", new Capped(50, 1000))), "Payment.Discount is a Capped"),
        ["a comparer"] = (() => Stored<Payment>(new Invoice(ImmutableHashSet.Create(StringComparer.OrdinalIgnoreCase, "a"))), "comparer"),
        ["a name that reads as a text"] = (() => Stored<Either<DayOfWeek, string>>(DayOfWeek.Monday), "union Either"),
        ["objects without a classifier"] = (() => Stored<Either<Card, Invoice>>(new Card("1")), "JsonUnionTypeStructuralClassifier"),
    };

    public static TheoryData<string> AllValues => [.. Values.Keys];

    public static TheoryData<string> AllLosses => [.. Losses.Keys];

    [Theory]
    [MemberData(nameof(AllValues))]
    public void A_register_stores_a_union_as_its_case(string value) => Assert.Equal(Values[value].Json, Values[value].Write());

    [Theory]
    [MemberData(nameof(AllLosses))]
    public void A_value_with_a_loss_in_its_case_is_refused(string loss) =>
        Assert.Contains(Losses[loss].Named, Assert.Throws<ArgumentException>(Losses[loss].Write).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"code":"a", /* half */ "discount":{"percent":"50"},}""", null)]
    [InlineData("""{"Code":"a","Discount":{"Percnt":50}}""", "'Percnt'")]
    [InlineData("""{"Code":"a","code":"b"}""", "twice")]
    [InlineData("""{"Iban":"a"}""", "union Payment")]
    public void The_names_in_a_case_are_read_as_in_any_object(string json, string? refusal)
    {
        Payment Read() => Codecs.ForRegister<Payment>().Decode(Encoding.UTF8.GetBytes(json));

        if (refusal is null)
            Assert.Equal(new Voucher("a", new(50)), Read().Value);
        else
            Assert.Contains(refusal, Assert.Throws<FormatException>(() => Read()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_update_keeps_an_unknown_property_only_in_its_case()
    {
        var codec = (JsonCodec<Payment>)Codecs.ForRegister<Payment>();
        var old = new RegisterItem("pay", 1, """{"code":"a","Discount":{"Percent":5,"Bank":"b"}}"""u8.ToArray());
        string Update(Payment next) => Encoding.UTF8.GetString(JsonUpdate.Apply(codec, old, codec.Encode(next)).Bytes.Span);

        Assert.Equal("""{"code":"b","Discount":{"Percent":5,"Bank":"b"}}""", Update(new Voucher("b", new(5))));
        Assert.Contains("Discount.Bank", Assert.Throws<ArgumentException>(() => Update(new Invoice([]))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"Number":"1","Reason":"unpaid"}""", false)]
    [InlineData("""{"Reason":{"Number":[]},"Number":"1"}""", false)]
    [InlineData("""{"Number":"1","Reason":null}""", true)]
    [InlineData("""{"Kept":"1","Reason":"unpaid"}""", true)]
    [InlineData("""{"Skipped":"1","Reason":"unpaid"}""", true)]
    public void A_classified_case_with_unknown_data_is_unreadable_only_in_a_register(string json, bool isReadable)
    {
        var bytes = Encoding.UTF8.GetBytes($$"""{"Item":{{json}}}""");
        JsonCodec<Box<Plan>>?[] codecs = [null, new(), new(new JsonSerializerOptions())];

        Assert.All(codecs, own => Assert.Equal(
            isReadable ? null : typeof(FormatException), Record.Exception(() => Codecs.ForRegister(own).Decode(bytes))?.GetType()));
        Assert.NotNull(Codecs.For<Box<Plan>>().Decode(bytes).Item.Value);
    }

    [Fact]
    public void A_union_without_a_classifier_reads_its_only_object_with_unknown_data() =>
        Assert.Equal(new Card("1"), Codecs.ForRegister<Either<int, Card>>().Decode("""{"Number":"1","Bank":"b"}"""u8.ToArray()).Value);

    [Theory]
    [InlineData(14, ResultKind.Failed)]
    [InlineData(15, ResultKind.Done)]
    public void A_result_that_is_a_union_with_a_date_works_from_rules_15_on(ulong rules, object kind)
    {
        var (result, _) = new MachineRig<Booking>(new Rooms(), rules).Apply(1);

        Assert.Equal(kind, result.Kind);
        if (result.Kind == ResultKind.Done)
            Assert.Equal(DateTime.UnixEpoch, Codecs.For<Booking>().Decode(result.Value.Bytes).Value);
    }

    [Theory]
    [InlineData(typeof(Box<Either<int, string>>), null)]
    [InlineData(typeof(Either<Card, List<Either<bool, DayOfWeek>>>), null)]
    [InlineData(typeof(Either<int, Discount>), "Either(union case Discount) is a Capped")]
    [InlineData(typeof(Either<int, Stack<int>>), "reverses")]
    [InlineData(typeof(Either<int, Box<object>>), "JsonElement")]
    [InlineData(typeof(Either<int, Box<IComparable>>), "Box).Item")]
    [InlineData(typeof(Box<Either<Card, Invoice>>), "JsonUnionTypeStructuralClassifier")]
    [InlineData(typeof(Either<int, long>), "look alike")]
    [InlineData(typeof(Either<Guid, DateTime>), "look alike")]
    [InlineData(typeof(Either<Either<int, string>, bool>), "look alike")]
    public void The_type_of_a_state_or_a_result_is_checked_in_each_case(Type type, string? named)
    {
        var options = JsonSerializerOptions.Default;
        var problem = TypeCheck.Losses(options, type, isStrict: true).Concat(TypeCheck.Unreadable(options, type)).FirstOrDefault();

        if (named is null)
            Assert.Null(problem);
        else
            Assert.Contains(named, problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_result_that_loses_a_comparer_in_its_case_is_reported()
    {
        List<string> changes = [];
        var invoice = new Invoice(ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase));

        new JsonCodec<Payment>().Unchecked().Encode(invoice, changes.Add);

        Assert.Contains("Payment.Recipients", Assert.Single(changes), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_kind_of_this_runtime_is_known_and_another_one_is_refused_by_name()
    {
        var info = JsonSerializerOptions.Default.GetTypeInfo<Card>();

        Assert.Distinct(Enum.GetValues<JsonTypeInfoKind>().Select(kind => TypeModel.KindOf(info, kind)));
        var refusal = Assert.Throws<NotSupportedException>(() => TypeModel.KindOf(info, (JsonTypeInfoKind)99));
        Assert.Contains("Card has the kind 99", refusal.Message, StringComparison.Ordinal);
    }

    private static string Stored<T>(T value, JsonCodec<T>? own = null)
    {
        var codec = Codecs.ForRegister(own);
        var bytes = codec.Encode(value);
        Assert.Equal(value, codec.Decode(bytes));
        return Encoding.UTF8.GetString(bytes.Span);
    }

    private union Either<TOne, TOther>(TOne, TOther);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Payment(Card, Voucher, Invoice, int, string);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Plan(Card, Keeping, Skipping);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Booking(DateTime, Card, Skipping);

    private sealed record Keeping(string Kept)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? More { get; init; }
    }

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    private sealed record Skipping(string Skipped);

    private sealed class Rooms() : StateMachine<int, int, Booking>(0)
    {
        public override Booking Apply(int command, in Context context) => DateTime.UnixEpoch;
    }

    private sealed record Box<T>(T Item);

    private sealed record Card(string Number);

    private record Discount(int Percent);

    private sealed record Capped(int Percent, int MaxCents) : Discount(Percent);

    private sealed record Voucher(string Code, Discount Discount);

    private sealed record Invoice(ImmutableHashSet<string> Recipients);
}
