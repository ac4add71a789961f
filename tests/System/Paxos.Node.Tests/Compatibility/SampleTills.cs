using System.Collections.Immutable;
using Paxos.Actors;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// Machines whose commands can throw after they have changed the state and have notified. Log rules 13 undo some of these commands, and
/// leave the changes of others, whatever the attributes say.
/// </summary>
internal static class SampleTills
{
    public const string Immutable = "immutable";
    public const string Mutable = "mutable";
    public const string Indexed = "indexed";
    public const string Rebuilt = "rebuilt";
    public const string Topic = "sold";

    public static readonly string[] Names = [Immutable, Mutable, Indexed, Rebuilt];

    public static PaxosSetup Setup => PaxosSetup.Empty
        .WithMachine(Immutable, () => new ImmutableTill())
        .WithMachine(Mutable, () => new MutableTill())
        .WithMachine(Indexed, () => new IndexedTill())
        .WithMachine(Rebuilt, () => new RebuiltTill());

    public enum Step
    {
        Sell,
        SellAndThrow,
        ReplaceAndThrow,
    }

    public sealed record Sale(string Item, Step Step);

    public sealed record Sales(ImmutableList<string> Items, Step Last);

    private abstract class Till<TState>(TState initial) : StateMachine<TState, Sale, string>(initial)
    {
        protected string End(Sale command)
        {
            Notify(Topic, command.Item);
            return command.Step == Step.Sell ? Query(command) : throw new InvalidOperationException("The sale fails halfway.");
        }
    }

    private sealed class ImmutableTill() : Till<Sales>(new([], Step.Sell))
    {
        public override string Apply(Sale command, in Context context)
        {
            State = new(State.Items.Add(command.Item), command.Step);
            return End(command);
        }

        public override string Query(Sale question) => string.Join(' ', State.Items);
    }

    [NoUndo]
    private sealed class MutableTill() : Till<List<string>>([])
    {
        public override string Apply(Sale command, in Context context)
        {
            if (command.Step == Step.ReplaceAndThrow)
                State = [.. State];
            State.Add(command.Item);
            return End(command);
        }

        public override string Query(Sale question) => string.Join(' ', State);
    }

    // Commands change the index in place.
    [NoUndo]
    private sealed class IndexedTill() : Till<ImmutableList<string>>([])
    {
        private readonly SortedSet<string> index = new(StringComparer.Ordinal);

        public override string Apply(Sale command, in Context context)
        {
            State = State.Add(command.Item);
            index.Add(command.Item);
            return End(command);
        }

        public override string Query(Sale question) => $"{string.Join(' ', State)} | {string.Join(' ', index)}";

        public override void Restore(Stream snapshot)
        {
            base.Restore(snapshot);
            index.Clear();
            index.UnionWith(State);
        }
    }

    // Commands replace the index.
    [NoUndo]
    private sealed class RebuiltTill() : Till<ImmutableList<string>>([])
    {
        private List<string> index = [];

        public override string Apply(Sale command, in Context context)
        {
            State = State.Add(command.Item);
            index = State.Order(StringComparer.Ordinal).ToList();
            return End(command);
        }

        public override string Query(Sale question) => $"{string.Join(' ', State)} | {string.Join(' ', index)}";

        public override void Restore(Stream snapshot)
        {
            base.Restore(snapshot);
            index = State.Order(StringComparer.Ordinal).ToList();
        }
    }
}
