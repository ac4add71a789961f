using System.Reflection;
using Akka.Actor;
using Akka.Persistence.Journal;
using Paxos.Remoting;

namespace Paxos.Actors.Storage;

/// <summary>
/// Keeps the answers of a journal on the thread that has written the records. Akka passes them through a child of the journal, which runs
/// on the default dispatcher. In an app, each write would therefore wait for the thread pool on every node.
/// </summary>
/// <remarks>Deployment settings do not apply to system actors. tests/Benchmarks/compare measures the gain with the system app.</remarks>
internal static class JournalResequencer
{
    private const string Dispatcher = "paxos-dispatcher";

    // Null if a release of Akka has no such field. The answers then only take longer.
    private static readonly FieldInfo? Resequencer =
        typeof(AsyncWriteJournal).GetField("_resequencer", BindingFlags.Instance | BindingFlags.NonPublic);

    /// <summary>Replaces the child with one on the dispatcher of Paxos. The journal must call this before its first message.</summary>
    public static void KeepOnThread(AsyncWriteJournal journal, IActorContext context)
    {
        if (Resequencer?.GetValue(journal) is not ActorRefWithCell child
            || !IsSameThread(context.System, Dispatcher) || IsSameThread(context.System, child.Underlying.Props.Dispatcher))
        {
            return;
        }
        Resequencer.SetValue(journal, context.ActorOf(child.Underlying.Props.WithDispatcher(Dispatcher)));
        context.Stop(child);
    }

    private static bool IsSameThread(ActorSystem system, string dispatcher) =>
        Type.GetType(system.Settings.Config.GetString($"{dispatcher}.executor") ?? "") == typeof(SameThreadExecutor);
}
