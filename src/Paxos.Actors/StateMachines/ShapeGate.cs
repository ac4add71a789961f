using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors.StateMachines;

/// <summary>
/// Keeps a command out of the log if another release would read it differently. Replicas cannot check this themselves, because they must
/// replay old entries. Any thread may call it, with a command that the codec can decode.
/// </summary>
/// <param name="versionOf">Null: the machine has no versions.</param>
internal sealed class ShapeGate<TCommand>(string machine, RecordedShapes shapes, ICodec<TCommand> codec, Func<Value, int>? versionOf)
{
    private const int MaxCharacters = 300;

    private readonly JsonSerializerOptions? options = (codec as JsonCodec<TCommand>)?.Options;

    // Without additions, a command of this member is not parsed at all.
    private volatile Additions? additions;

    private JsonDocumentOptions Reading => new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
        MaxDepth = options!.MaxDepth,
    };

    /// <summary>Refuses a command of a client, whose release may have parts that this member lacks.</summary>
    public string? RefuseOfClient(Value command)
    {
        if (shapes.Of(machine)?.Release.Commands is not { } own)
            return null;
        using var json = JsonDocument.Parse(command.Bytes, Reading);
        return UnknownParts.In(json.RootElement, own, options!, onlySet: true) is [var first, ..]
            ? $"The command sets {Printable(first)}, which this member's release of the state machine '{machine}' does not know. Nothing "
                + "was applied. Deploy the members before the clients."
            : Refuse(command);
    }

    /// <summary>Refuses a command that uses an addition of this release without asking for a newer version.</summary>
    public string? Refuse(Value command)
    {
        if (shapes.Of(machine) is not ({ Commands: { } own }, { Commands: { } known } recorded) || !HasAdditions(own, known))
            return null;
        return !AsksForMoreThan(recorded.Version, command) && FindAddition(command.Bytes, own, known) is { } addition
            ? $"The command sets {Printable(addition)}, which version {recorded.Version} of the state machine '{machine}' does not have, "
                + "so other releases would misread it. Nothing was applied. Implement IVersionedMachine, raise NewestVersion above "
                + $"{recorded.Version}, and return that version from VersionOf for such a command. See docs/guide/changes.md."
            : null;
    }

    private static string Printable(UnknownPart part) => UntrustedText.Printable(part.ToString(), MaxCharacters);

    private bool HasAdditions(JsonShape[] own, JsonShape[] known)
    {
        var last = additions;
        if (last?.Known != known)
            additions = last = new(known, ShapeComparison.Losses(own, known, ShapeComparison.Scope.Everything, "command").Count > 0);
        return last.Exist;
    }

    private bool AsksForMoreThan(int version, Value command)
    {
        try
        {
            return versionOf?.Invoke(command) > version;
        }
        // The VersionGate refuses the command with this exception.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return true;
        }
    }

    private UnknownPart? FindAddition(ReadOnlyMemory<byte> command, JsonShape[] own, JsonShape[] known)
    {
        using var json = JsonDocument.Parse(command, Reading);
        var unknown = UnknownParts.In(json.RootElement, known, options!, onlySet: false);
        if (unknown.Count == 0)
            return null;
        // A number or a property that this release does not declare either is no addition.
        var undeclared = PathsIn(json.RootElement, own, onlySet: false).ToHashSet();
        unknown.RemoveAll(part => undeclared.Contains(part.Path));
        if (unknown.Find(part => part.Value is not null) is { } member)
            return member;
        // A property is set if the command differs without it, because its default may be any value.
        var (whole, rest) = (Reencode(command.Span), JsonNode.Parse(command.Span, documentOptions: Reading)!);
        foreach (var parts in unknown.GroupBy(part => (string)part.Steps[^1]))
        {
            foreach (var part in parts)
                part.Steps[..^1].Aggregate(rest, Step).AsObject().Remove(parts.Key);
            if (Reencode(Encoding.UTF8.GetBytes(rest.ToJsonString())) is not { } without || !without.SequenceEqual(whole))
                return parts.IntersectBy(PathsIn(json.RootElement, known, onlySet: true), part => part.Path).FirstOrDefault(parts.First());
        }
        return null;

        static JsonNode Step(JsonNode node, object step) => (step is string name ? node[name] : node[(int)step])!;
    }

    private IEnumerable<string> PathsIn(JsonElement command, JsonShape[] shape, bool onlySet) =>
        UnknownParts.In(command, shape, options!, onlySet).Select(part => part.Path);

    // Returns null if the JSON is no command, for example without a required property.
    private byte[]? Reencode(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(JsonSerializer.Deserialize<TCommand>(json, options), options);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    private sealed record Additions(JsonShape[] Known, bool Exist);
}
