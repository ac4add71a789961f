using Paxos.Actors.Decisions;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Wire;

internal static class DecisionFormat
{
    public static Proto.Decide ToProto(Decision.Decide m) => new() { Name = m.Name, Value = m.Value };

    public static Proto.Read ToProto(Decision.Read m) => new() { Name = m.Name };

    public static Proto.Decided ToProto(Decision.Decided m) => new() { Name = m.Name, Value = m.Value };

    public static Proto.Undecided ToProto(Decision.Undecided m) => new() { Name = m.Name };

    public static Proto.Failed ToProto(Decision.Failed m) =>
        new() { Name = m.Name, Failure = (int)m.Failure, Message = m.Message, Range = m.Range is null ? null : ToProto(m.Range) };

    public static Proto.Wait ToProto(Decision.Wait m) =>
        m.Timeout == Timeout.InfiniteTimeSpan ? new() { Name = m.Name } : new() { Name = m.Name, TimeoutTicks = m.Timeout.Ticks };

    public static Proto.Retire ToProto(Decision.Retire m) => new() { Range = ToProto(m.Range), Force = m.Force, DryRun = m.DryRun };

    public static Proto.Retirement ToProto(Decision.Retirement m)
    {
        var proto = new Proto.Retirement { Range = ToProto(new RetiredRange(m.Prefix, m.Below)), Count = m.Count };
        if (m.Newest is not null)
            proto.Newest = m.Newest;
        if (m.Refusal is not null)
            proto.Refusal = m.Refusal;
        return proto;
    }

    public static Proto.RetiredRange ToProto(RetiredRange range) =>
        range.Below is null ? new() { Prefix = range.Prefix } : new() { Prefix = range.Prefix, Below = range.Below };

    public static Decision.Decide FromProto(Proto.Decide m) => new(m.Name, m.Value);

    public static Decision.Read FromProto(Proto.Read m) => new(m.Name);

    public static Decision.Decided FromProto(Proto.Decided m) => new(m.Name, m.Value);

    public static Decision.Undecided FromProto(Proto.Undecided m) => new(m.Name);

    public static Decision.Failed FromProto(Proto.Failed m) =>
        new(m.Name, (Decision.Failure)m.Failure, m.Message) { Range = m.Range is null ? null : ValidRange(m.Range) };

    public static Decision.Wait FromProto(Proto.Wait m) =>
        new(m.Name, m.HasTimeoutTicks ? TimeSpan.FromTicks(m.TimeoutTicks) : Timeout.InfiniteTimeSpan);

    public static Decision.Retire FromProto(Proto.Retire m)
    {
        var (prefix, below) = FromProto(m.Range);
        return new(prefix, below) { Force = m.Force, DryRun = m.DryRun };
    }

    public static Decision.Retirement FromProto(Proto.Retirement m)
    {
        var (prefix, below) = FromProto(m.Range);
        return new(prefix, below, m.Count, m.HasNewest ? m.Newest : null, m.HasRefusal ? m.Refusal : null);
    }

    /// <summary>Decodes a range that will be stored or believed without another check.</summary>
    public static RetiredRange ValidRange(Proto.RetiredRange? proto) =>
        FromProto(proto) is var range && range.Problem is { } problem ? throw new FormatException(problem) : range;

    private static RetiredRange FromProto(Proto.RetiredRange? range) =>
        range is null ? throw new FormatException("the range is missing") : new(range.Prefix, range.HasBelow ? range.Below : null);
}
