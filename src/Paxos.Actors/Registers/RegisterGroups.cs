using System.Globalization;
using Akka.Event;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>
/// Spreads the keys of the registers over groups, each with its own log and leader. The number of groups decides the group of a key, so it
/// must be the same on all nodes and never change.
/// </summary>
internal static class RegisterGroups
{
    /// <summary>The highest value of <c>paxos.registers.groups</c>.</summary>
    public const int Max = PaxosSettings.MaxRegisterGroups;

    private const string Prefix = PaxosSettings.RegisterGroupPrefix;

    internal static GroupId NameOf(int index) =>
        index == 0 ? GroupId.Default : new GroupId(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{index}"));

    internal static bool IsOne(string name) => PaxosSettings.IsRegisterGroup(name);

    /// <inheritdoc cref="RegisterMachine" path="/param"/>
    internal static IReadOnlyList<LogGroup> Create(PaxosSettings settings, Action<SessionKey>? onSessionKey = null) =>
    [
        .. Enumerable.Range(0, settings.RegisterGroups)
            .Select(index => new LogGroup(NameOf(index), () => new RegisterMachine(onSessionKey), settings)),
    ];

    internal static ReplicatedRegisters Open(
        IReadOnlyList<LogGroup> groups, PaxosSettings settings, StatusBoard node, ILoggingAdapter logger)
    {
        IRegisterCalls calls = groups.Count == 1
            ? new GroupCalls(groups[0], settings)
            : new PartitionedCalls([.. groups.Select(group => new GroupCalls(group, settings))], settings.KeyLayout);
        var unreadable = new UnreadableValues(
            UnreadableValues.ErrorsTo(logger), settings.Platform.Time, new ReplicatedRegisters(calls), calls.Context.Stopped);
        return new(calls)
        {
            ValueWarnings = new ValueWarnings(logger, unreadable),
            Updates = new UpdateQueues(calls.Context, node),
            Observer = settings.Platform.Observer,
        };
    }

    /// <summary>Returns the index of the key's group, from 0. It must never change, because the key's data would be lost.</summary>
    /// <param name="count"><c>paxos.registers.groups</c> of the cluster, 1 to <see cref="Max"/>.</param>
    public static int IndexOf(string key, int count) => IndexOf(key, count, segments: 0);

    /// <param name="segments"><c>paxos.registers.group-segments</c> of the cluster.</param>
    /// <inheritdoc cref="IndexOf(string, int)"/>
    public static int IndexOf(string key, int count, int segments) => new KeyLayout(count, segments).GroupOf(key);
}
