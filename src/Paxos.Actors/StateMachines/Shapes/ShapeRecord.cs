using System.IO.Hashing;
using System.Text.Json;
using System.Text.Json.Serialization;
using static Paxos.Actors.StateMachines.ShapeComparison;

namespace Paxos.Actors.StateMachines;

/// <summary>The shapes of one version of a state machine. A shape is null if its codec is not JSON.</summary>
internal sealed record ShapeRecord
{
    public int Version { get; init; }

    /// <summary>False if the node has only offered this version, and knows no earlier one.</summary>
    public bool IsInForce { get; init; }

    public JsonShape[]? Commands { get; init; }

    /// <summary>The commands that may enter the log, if this node has promised more than all members have agreed on.</summary>
    public JsonShape[]? Agreed { get; init; }

    /// <summary>The subtypes and cases of the commands that this node has never applied, such as queries. Null: not recorded.</summary>
    public string[]? Unlogged { get; init; }

    /// <summary>Identifies the commands of a release. It is not stored.</summary>
    internal ulong Hash { get; init; }

    /// <summary>Also null if the state has no enum.</summary>
    public JsonShape[]? State { get; init; }

    /// <summary>The state of the last release that has started. Its added enum members may be in the snapshots.</summary>
    public JsonShape[]? LastState { get; init; }

    /// <summary>Describes the running release.</summary>
    public static ShapeRecord Of(int newestVersion, JsonShape[]? commands, JsonShape[]? state)
    {
        var withEnums = state?.Any(shape => shape.Members is not null) == true ? state : null;
        return new()
        {
            Version = newestVersion,
            IsInForce = newestVersion == 0,
            Commands = commands,
            State = withEnums,
            Hash = XxHash3.HashToUInt64(JsonSerializer.SerializeToUtf8Bytes(commands!, ShapeRecordFormat.Default.JsonShapeArray)),
        };
    }

    /// <summary>Serializes the records, keyed by the name of their state machine, as one line of JSON.</summary>
    public static byte[] Encode(IEnumerable<KeyValuePair<string, ShapeRecord>> records) => JsonSerializer.SerializeToUtf8Bytes(
        records.OrderBy(each => each.Key, StringComparer.Ordinal).ToDictionary(), ShapeRecordFormat.Default.DictionaryStringShapeRecord);

    /// <summary>Reads what <see cref="Encode"/> has written. If the input is empty, the result is empty.</summary>
    public static Dictionary<string, ShapeRecord> Decode(ReadOnlySpan<byte> json) =>
        json.IsEmpty ? [] : JsonSerializer.Deserialize(json, ShapeRecordFormat.Default.DictionaryStringShapeRecord) ?? [];

    /// <summary>Returns the description of a release with the types that the record of this node does not show as logged.</summary>
    public ShapeRecord Following(ShapeRecord? recorded)
    {
        var logged = SharedTypes(recorded?.Commands, Commands).Where(type => recorded!.IsLogged(type.Old)).Select(type => type.Next);
        // The record may know too little to name the types that were logged.
        var isComparable = recorded is null || recorded.Commands?[0] is { IsUnknown: false } root && root.IsUnion == Commands?[0].IsUnion;
        return this with { Unlogged = isComparable && Commands?[0].Types.Except(logged).ToArray() is [_, ..] names ? names : null };
    }

    public bool IsLogged(string type) => Unlogged?.Contains(type) != true;

    public ShapeRecord AfterLogging(string? type) =>
        type is null || IsLogged(type) ? this : this with { Unlogged = [.. Unlogged!.Except([type])] };

    /// <summary>True if this record has exactly the commands of the release, so that it refuses a rollback that loses a part.</summary>
    public bool Binds(ShapeRecord release) => IsInForce && release.Version >= Version && AreAlike(Commands, release.Commands);

    public static bool AreAlike(JsonShape[]? one, JsonShape[]? other) =>
        Losses(one, other, Scope.Everything, "").Count == 0 && Losses(other, one, Scope.Everything, "").Count == 0;

    /// <summary>Returns the record that <see cref="Binds"/> the release. Its additions enter the log only after an agreement.</summary>
    public ShapeRecord AfterPromise(ShapeRecord release) => this with
    {
        Version = IsInForce ? Version : 0,
        IsInForce = true,
        Commands = release.Commands,
        Agreed = Agreed ?? Commands,
        Unlogged = release.Unlogged,
    };

    /// <summary>Returns what a release would read differently. A release below this version never applies its entries.</summary>
    public List<string> LossesIn(ShapeRecord release) => release.Version < Version
        ? []
        : [
            .. Losses(Commands, release.Commands, Scope.Everything, "command", IsLogged)
                .Concat(Losses(State, release.State, Scope.Enums, "state"))
                .Union(Losses(LastState, release.State, Scope.Numbers, "state")),
        ];

    /// <summary>Returns the record after a release has started. Its additions stay out, so that the app can roll back.</summary>
    public ShapeRecord AfterStart(ShapeRecord release)
    {
        if (release.Version < Version)
            return IsInForce ? this : release;
        var hasAdditions = Losses(release.State, State, Scope.Everything, "state").Count > 0;
        return this with
        {
            Commands = ShapeRefinement.Of(Commands, release.Commands),
            State = ShapeRefinement.Of(State, release.State),
            LastState = hasAdditions ? release.State : null,
        };
    }

    /// <summary>Returns the record after the replica of a release has reached a version.</summary>
    public ShapeRecord AfterVersion(int version, ShapeRecord release)
    {
        // Below its newest version, the release may have additions that are not in force.
        if (version == release.Version && (version > Version || !IsInForce))
            return release with { IsInForce = true };
        return version >= Version && !IsInForce ? this with { IsInForce = true } : this;
    }
}

// Generated, because an app may turn reflection off.
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(Dictionary<string, ShapeRecord>))]
internal sealed partial class ShapeRecordFormat : JsonSerializerContext;
