using System.Globalization;

namespace Paxos.TestKit.Clusters;

/// <summary>The directions that a partition cuts.</summary>
internal enum Cut
{
    Both,
    Inbound,
    Outbound,
}

/// <summary>One random fault, with all that is needed to repeat it.</summary>
/// <param name="At">The time of its moment, since the run began.</param>
internal sealed record RandomFault(RandomKind Kind, string Target, TimeSpan At, TimeSpan Length, Cut Cut = Cut.Both)
{
    private const string None = "none";

    public Moment Moment { get; init; }

    /// <summary>The process whose event has begun the fault. It is the target, unless it is an app that cannot get such a fault.</summary>
    public string Source { get; init; } = Target;

    /// <inheritdoc cref="AppEvent.Shape"/>
    public ushort Shape { get; init; }

    /// <inheritdoc cref="AppEvent.Ordinal"/>
    public int Ordinal { get; init; }

    /// <summary>The line that ExploreAsync returns.</summary>
    public string Line => FormattableString.Invariant($"{At.TotalSeconds:F3} s: {Kind} of {Target} for {Length.TotalSeconds:F3} s");

    public string When => Moment switch
    {
        Moment.CallSent => $", just after {Source} sent a call",
        Moment.BeforeAnswer => $", after a call of {Source} took effect, but before the app got its answer",
        Moment.Read => $", after a read of {Source}",
        Moment.LockGranted => $", after {Source} got a lock",
        Moment.LockChecked => $", after {Source} checked a lock",
        Moment.Logged => $", after a log line of {Source}",
        Moment.Waiting => $", while the app on {Source} waited for a timer",
        Moment.Persisting => $", before a write of {Source} reached the store",
        Moment.Persisted => $", after a write of {Source} was stored, but before the app learned of it",
        Moment.Querying => $", during a query of {Source}",
        Moment.MessageSent => $", as the app on {Source} sent a message",
        Moment.BeforeWrite => $", before {Source} sent a write while it held a lock",
        Moment.Sending => $", as {Source} began a write",
        Moment.Answered => $", as a write of {Source} was answered",
        Moment.Changed => $", before a watch of {Source} got a change",
        _ => "",
    };

    /// <summary>Returns the value of PAXOS_FAULTS. It needs no quotes in a shell.</summary>
    public static string Format(IReadOnlyList<RandomFault> faults) => faults.Count == 0 ? None : string.Join('+', faults.Select(it =>
        FormattableString.Invariant(
            $"{it.Kind}:{it.Target}:{Seconds(it.At)}:{Seconds(it.Length)}:{it.Cut}:{it.Moment}:{it.Source}:{it.Shape}")
        + (it.Ordinal > 0 ? FormattableString.Invariant($":{it.Ordinal}") : "")));

    /// <returns>Null: the text is not one from <see cref="Format"/>.</returns>
    public static List<RandomFault>? Parse(string text)
    {
        List<RandomFault?> faults = text == None ? [] : [.. text.Split('+').Select(ParseOne)];
        return faults.Contains(null) ? null : [.. faults.OfType<RandomFault>()];
    }

    private static RandomFault? ParseOne(string text) =>
        text.Split(':') is [var kind, var target, var at, var length, var cut, var moment, var source, var shape, .. var rest]
        && OrdinalIn(rest) is { } ordinal
        && Named<RandomKind>(kind) is { } one
        && Named<Cut>(cut) is { } direction && Named<Moment>(moment) is { } when
        && Time(at) is { } begin && Time(length) is { } time && ushort.TryParse(shape, CultureInfo.InvariantCulture, out var digest)
            ? new RandomFault(one, target, begin, time, direction) { Moment = when, Source = source, Shape = digest, Ordinal = ordinal }
            : null;

    private static int? OrdinalIn(string[] fields) => fields switch
    {
        [] => 0,
        [var text] when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal) => ordinal,
        _ => null,
    };

    private static T? Named<T>(string name)
        where T : struct, Enum => Enum.IsDefined(typeof(T), name) ? Enum.Parse<T>(name) : null;

    private static decimal Seconds(TimeSpan time) => (decimal)time.Ticks / TimeSpan.TicksPerSecond;

    private static TimeSpan? Time(string text) =>
        decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds) && seconds < int.MaxValue
            ? new TimeSpan((long)(seconds * TimeSpan.TicksPerSecond))
            : null;
}
