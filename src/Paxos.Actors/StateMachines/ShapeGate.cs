using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Paxos.Actors.Json;
using Paxos.Actors.Registers;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Remoting;
using static Paxos.Actors.StateMachines.ShapeComparison;

namespace Paxos.Actors.StateMachines;

/// <summary>
/// Finds the commands that another release would read differently, and records which types of commands the log has. Any thread may call it,
/// with a command that the codec can decode.
/// </summary>
/// <remarks>
/// The first command of a type cannot wait for all members, because it must work while one is down. So each replica records a type when it
/// first applies it, and stops if its release has changed that type meanwhile.
/// </remarks>
internal sealed class ShapeGate<TCommand> : IShapeGate
{
    private const int MaxCharacters = 300;

    private readonly string machine;
    private readonly RecordedShapes shapes;
    private readonly JsonCodec<TCommand> codec;
    private readonly JsonSerializerOptions options;
    private readonly JsonShape[] own;
    private readonly ShapeAgreement agreement;
    private readonly Dictionary<Type, string> names;

    // The types at whose next command the record may change. Other commands cost one lookup.
    private readonly ConcurrentDictionary<Type, string> watched;

    // Without differences, a command of this member is not parsed at all.
    private volatile Differences? differences;

    private ShapeGate(string machine, RecordedShapes shapes, JsonCodec<TCommand> codec, JsonShape[] own)
    {
        (this.machine, this.shapes, this.codec, this.own) = (machine, shapes, codec, own);
        (options, agreement) = (codec.Options, new ShapeAgreement(machine, shapes));
        names = ShapeBuilder.SubtypesOf(codec.Model).ToDictionary(each => each.Type, each => each.Name);
        watched = new(names);
    }

    public bool HasAdditions => DifferencesFrom(Recorded).Exist;

    private ShapeRecord Recorded => shapes.Of(machine)!.Value.Recorded;

    private JsonDocumentOptions Reading => new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
        MaxDepth = options.MaxDepth,
    };

    /// <summary>Returns null if the commands of the machine are not checked.</summary>
    public static ShapeGate<TCommand>? Of(string machine, RecordedShapes shapes, ICodec<TCommand> codec) =>
        shapes.Of(machine)?.Release.Commands is { } own ? new(machine, shapes, (JsonCodec<TCommand>)codec, own) : null;

    /// <summary>Refuses a command of a client, whose release may have parts that this member lacks.</summary>
    public string? RefuseOfClient(Value command)
    {
        using var json = JsonDocument.Parse(command.Bytes, Reading);
        return UnknownParts.In(json.RootElement, own, options, onlySet: true) is [var first, ..]
            ? $"The command sets {Printable(first)}, which this member's release of the state machine '{machine}' does not know. Nothing "
                + "was applied. Deploy the members before the clients."
            : null;
    }

    public string? AdditionIn(Value command, int version)
    {
        var recorded = Recorded;
        if (version > recorded.Version || DifferencesFrom(recorded) is not { Exist: true } found)
            return null;
        using var reading = new MachineReading();
        if (found.Changed.Count > 0 && NameOf(codec.Decode(command.Bytes), names) is { } name && found.Changed.Contains(name))
            return $"has the changed type '{name}'";
        return FindAddition(command.Bytes, found.Known) is { } addition ? $"sets {Printable(addition)}" : null;
    }

    public void Want() => agreement.Want();

    public IEnumerable<string> Obstacles(LogGroup log, NodeId self, Connectivity view) => agreement.Obstacles(log, self, view);

    public AnnouncedShape OnRound(LogGroup log, NodeId self, Connectivity view) => agreement.OnRound(log, self, view);

    /// <summary>Call this before a replica applies a command.</summary>
    /// <exception cref="FormatException">This release has changed the type, and an earlier release has logged it after all.</exception>
    public void OnCommand(TCommand command, Value encoded)
    {
        if (names.Count == 0 || NameOf(command, watched) is not { } name)
            return;
        var recorded = Recorded;
        var old = SharedTypes(recorded.Commands, own).FirstOrDefault(type => type.Next == name).Old;
        if (old is null || LossesOf(old, recorded.Commands!, Scope.Everything) is not [var loss, ..])
        {
            shapes.OnLogged(machine, name, old);
            watched.TryRemove(TypeOf(command)!, out _);
            return;
        }
        // A node without an earlier record writes the type as this release has it. A number of an enum does not show its release.
        using var json = JsonDocument.Parse(encoded.Bytes, Reading);
        var isLost = LossesOf(old, recorded.Commands!, Scope.Enums).Count > 0
            || PathsIn(json.RootElement, own, onlySet: false).Except(PathsIn(json.RootElement, recorded.Commands!, onlySet: false)).Any();
        if (isLost || !shapes.Of(machine)!.Value.Release.IsLogged(name))
            shapes.OnLogged(machine, name, isLost ? old : null);
        if (isLost)
            throw new FormatException($"An earlier release has written this command, and {loss}. Start a release that declares it again.");
    }

    private static string Printable(UnknownPart part) => UntrustedText.Printable(part.ToString(), MaxCharacters);

    private Type? TypeOf(TCommand command) =>
        codec.Model.Kind == TypeKind.Union && command is not null
            ? codec.Model.Info.UnionDeconstructor!(command).Item1
            : command?.GetType();

    private string? NameOf(TCommand command, IReadOnlyDictionary<Type, string> types) =>
        TypeOf(command) is { } type ? types.GetValueOrDefault(type) : null;

    private List<string> LossesOf(string type, JsonShape[] known, Scope scope) =>
        Losses(known, own, scope, "command", name => name == type);

    private Differences DifferencesFrom(ShapeRecord recorded)
    {
        var (known, last) = (recorded.Agreed ?? recorded.Commands ?? own, differences);
        if (last?.Known == known)
            return last;
        var changed = SharedTypes(known, own).Where(type => LossesOf(type.Old, known, Scope.Everything).Count > 0);
        return differences = new(known, Losses(own, known, Scope.Everything, "command").Count > 0, [.. changed.Select(type => type.Next)]);
    }

    private UnknownPart? FindAddition(ReadOnlyMemory<byte> command, JsonShape[] known)
    {
        using var json = JsonDocument.Parse(command, Reading);
        var unknown = UnknownParts.In(json.RootElement, known, options, onlySet: false);
        if (unknown.Count == 0)
            return null;
        // A number or a property that this release does not declare either is no addition.
        var undeclared = PathsIn(json.RootElement, own, onlySet: false).ToHashSet();
        unknown.RemoveAll(part => undeclared.Contains(part.Path));
        if (unknown.Find(part => part.Value is not null) is { } member)
            return member;
        // A property is set if the command differs without it, because its default may be any value.
        var (whole, rest) = (JsonUpdate.Rewrite(codec, command), JsonNode.Parse(command.Span, documentOptions: Reading)!);
        foreach (var parts in unknown.GroupBy(part => (string)part.Steps[^1]))
        {
            foreach (var part in parts)
                part.Steps[..^1].Aggregate(rest, Step).AsObject().Remove(parts.Key);
            // Without a required property, the JSON is no command.
            if (JsonUpdate.Rewrite(codec, Encoding.UTF8.GetBytes(rest.ToJsonString())) is not { } without
                || !without.SequenceEqual(whole))
            {
                return parts.IntersectBy(PathsIn(json.RootElement, known, onlySet: true), part => part.Path).FirstOrDefault(parts.First());
            }
        }
        return null;

        static JsonNode Step(JsonNode node, object step) => (step is string name ? node[name] : node[(int)step])!;
    }

    private IEnumerable<string> PathsIn(JsonElement command, JsonShape[] shape, bool onlySet) =>
        UnknownParts.In(command, shape, options, onlySet).Select(part => part.Path);

    /// <param name="Changed">The types that were never logged, and have lost a part in this release.</param>
    private sealed record Differences(JsonShape[] Known, bool HasMore, HashSet<string> Changed)
    {
        public bool Exist => HasMore || Changed.Count > 0;
    }
}
