using Akka.Actor;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Tests;

/// <summary>The guard lets a job keep the last 30 days of a year, and refuses the slips that it can recognize.</summary>
public sealed class GuardTableTests : IDisposable
{
    private const int Days = 365;

    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly TemporaryDirectory folder = new();
    private readonly Random random = new(1);

    public static IEnumerable<object[]> Table =>
        from kind in (string[])["number", "date", "UUIDv7", "id under a date", "random UUID", "random id"]
        from perDay in (int[])[1, 20]
        from order in (string[])["in order", "late arrivals", "restored"]
        select new object[] { kind, perDay, order };

    public void Dispose() => folder.Dispose();

    [Fact]
    public void A_job_can_keep_30_daily_names() => Routine_passes_and_slips_do_not("date", 1, "in order");

    [Theory]
    [MemberData(nameof(Table))]
    [Trait("Tier", "ci")]
    public void Routine_passes_and_slips_do_not(string kind, int perDay, string order)
    {
        var count = Days * perDay;
        var names = Enumerable.Range(0, count).Select(number => Name(kind, number, perDay)).Distinct().ToList();
        // Every seventh name is a week late.
        using var store = Filled(order switch
        {
            "late arrivals" =>
                [.. names.Index().OrderBy(it => it.Index + (it.Index % 7 == 0 ? names.Count / 52 : 0)).Select(it => it.Item)],
            "restored" => [.. names.Order(StringComparer.Ordinal)],
            _ => names,
        });
        var isRecognized = kind == "random UUID" || (kind == "random id" && order != "restored");

        Assert.Equal(!isRecognized, Passes(store, Bound(count - (30 * perDay))));
        Assert.Equal(!isRecognized, Passes(store, Bound(count / 4)));
        if (kind == "random id")
            return;
        Assert.False(Passes(store, Bound(count - 1)), "the bound is the present");
        Assert.False(Passes(store, Bound(count + (30 * perDay))), "the bound is in the future");

        string Bound(int number) => kind switch
        {
            "random id" => $"x/{number:x32}",
            "random UUID" => Name("UUIDv7", number, perDay),
            _ => Name(kind == "id under a date" ? "date" : kind, number, perDay),
        };
    }

    [Theory]
    [InlineData("number")]
    [InlineData("sparse number")]
    [InlineData("date")]
    [InlineData("UUIDv7")]
    public void An_import_in_no_order_is_not_taken_for_random_ids(string kind)
    {
        var names = Enumerable.Range(0, 500).Select(number => Name(kind, number, perDay: 1)).ToArray();
        var bound = names[100];
        random.Shuffle(names.AsSpan(100));
        using var store = Filled([.. names]);

        Assert.True(Passes(store, bound));
    }

    [Fact]
    public void A_job_passes_while_such_an_import_has_no_old_name()
    {
        using var store = Filled([.. Enumerable.Range(1, 500).Select(it => Name("sparse number", it, 1)).OrderBy(_ => random.Next())]);

        Assert.True(Passes(store, Name("sparse number", 0, perDay: 1)));
    }

    [Fact]
    public void Random_ids_are_refused_also_with_many_names_under_each()
    {
        var ids = Enumerable.Range(0, 200).Select(number => Name("random id", number, perDay: 1));
        using var store = Filled([.. ids.SelectMany(id => Enumerable.Range(0, 30).Select(step => $"{id}/{step}"))]);

        Assert.False(Passes(store, $"x/{1:x32}"));
    }

    [Fact]
    public void Ids_that_overtake_thousands_of_others_are_not_taken_for_random_ones()
    {
        var arrivals = Enumerable.Range(0, 20_000).OrderBy(number => number + random.Next(10_000));
        using var store = Filled([.. arrivals.Select(number => Name("sparse number", number, perDay: 1))]);

        Assert.True(Passes(store, Name("sparse number", 0, perDay: 1)));
    }

    [Theory]
    [InlineData("number")]
    [InlineData("date")]
    [InlineData("UUIDv7")]
    public void A_bound_that_closes_another_series_is_refused(string kind)
    {
        using var store = Filled([.. Enumerable.Range(0, 120).Select(number => In(number < 60 ? "eu" : "us", number % 60))]);

        Assert.False(Passes(store, In("us", 30)));

        string In(string region, int number) => Name(kind, number, perDay: 1).Insert(2, $"{region}_");
    }

    [Fact]
    public void One_early_name_does_not_make_batches_look_random()
    {
        using var store = Filled([In(2), .. Enumerable.Range(150, 300).Select(number => In(number / 150))]);

        Assert.True(Passes(store, "x/0002-00000000"));

        string In(int batch) => $"x/{batch:D4}-{random.GetHexString(8, lowercase: true)}";
    }

    [Theory]
    [InlineData("x/2027-12-01")]
    [InlineData("x/2099-12-31")]
    public void One_name_in_the_future_does_not_excuse_a_future_bound(string outlier)
    {
        using var store = Filled([.. Enumerable.Range(0, 300).Select(day => Name("date", day, perDay: 1)), outlier]);

        Assert.False(Passes(store, "x/2027-11-01"));
    }

    [Theory]
    [InlineData(1, 0, false)]
    [InlineData(10, 0, false)]
    [InlineData(1000, 300, true)]
    public void Random_UUIDs_are_refused_until_the_app_uses_UUIDv7(int before, int after, bool passes)
    {
        using var store = Filled(
            [.. Enumerable.Range(-before, before + after).Select(it => Name(it < 0 ? "random UUID" : "UUIDv7", it, 1))]);

        Assert.Equal(passes, Passes(store, Name("UUIDv7", 100, 1)));
    }

    private string Name(string kind, int number, int perDay)
    {
        var (time, id) = (Start.AddDays((double)number / perDay), random.GetHexString(32, lowercase: true));
        return "x/" + kind switch
        {
            "number" => $"{number:D6}",
            "sparse number" => $"{number * 100_000L:D12}",
            "date" => FormattableString.Invariant($"{time:yyyy-MM-dd}"),
            "id under a date" => FormattableString.Invariant($"{time:yyyy-MM-dd}/{id[..8]}"),
            "UUIDv7" => $"{new Guid($"{time.ToUnixTimeMilliseconds():x12}7{id[13..16]}8{id[17..]}")}",
            "random UUID" => $"{new Guid($"{id[..12]}4{id[13..]}")}",
            _ => id,
        };
    }

    private ChosenStore Filled(List<string> names)
    {
        var store = new ChosenStore(folder["store"], default);
        store.Open(mayCreate: true);
        store.Append(names.ConvertAll(name => new ChosenRow(name, Value.FromUtf8("x"))), store.State.Add(names.Count));
        return store;
    }

    private static bool Passes(ChosenStore store, string bound)
    {
        var survey = new RangeSurvey(new KnownValues(store, ActorRefs.Nobody, (1, 1), 1), new("x/", bound), isForced: false);
        for (var steps = 0; survey.Step(); steps++)
            Assert.InRange(steps, 0, 100);
        return survey.Result().Refusal is null;
    }
}
