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

    /// <summary>Also null if the state has no enum.</summary>
    public JsonShape[]? State { get; init; }

    /// <summary>The state of the last release that has started. Its added enum members may be in the snapshots.</summary>
    public JsonShape[]? LastState { get; init; }

    /// <summary>Describes the running release.</summary>
    public static ShapeRecord Of(int newestVersion, JsonShape[]? commands, JsonShape[]? state)
    {
        var withEnums = state?.Any(shape => shape.Members is not null) == true ? state : null;
        return new() { Version = newestVersion, IsInForce = newestVersion == 0, Commands = commands, State = withEnums };
    }

    /// <summary>Returns what a release would read differently. A release below this version never applies its entries.</summary>
    public List<string> LossesIn(ShapeRecord release) => release.Version < Version
        ? []
        : [
            .. Losses(Commands, release.Commands, Scope.Everything, "command")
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
