using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Persistence.Sql.Query;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Gives an app the read journal of the type that it asks for, with the <see cref="SharedQueries"/> behind it.</summary>
/// <remarks>The constructor of that type would open its database. So the object is empty, and each query has a detour.</remarks>
internal static class ReadJournals
{
    private static readonly ConditionalWeakTable<object, SharedQueries> Opened = [];

    /// <summary>Returns null if the read journal is the app's own class, or its journal is not in the shared store.</summary>
    public static object? Open(ActorSystem system, Type wanted, string id)
    {
        var settings = system.Settings.Config.WithFallback(PersistenceQuery.GetDefaultConfig(wanted) ?? Config.Empty);
        var plugin = settings.GetString($"{id}.write-plugin", "") is { Length: > 0 } named
            ? named
            : settings.GetString("akka.persistence.journal.plugin", "akka.persistence.journal.inmem");
        var type = wanted.IsAssignableFrom(typeof(SqlReadJournal)) ? typeof(SqlReadJournal) : wanted;
        var provider = settings.GetString($"{id}.class", wanted.IsInterface ? "" : type.FullName);
        if (type.IsAbstract || !provider.StartsWith("Akka.", StringComparison.Ordinal)
            || !settings.GetString($"{plugin}.class", "").Contains(nameof(SharedJournal), StringComparison.Ordinal))
        {
            RealRemoting.Of(system).Shared.Cluster.Spec.Warnings.Add(
                $"The read journal '{id}' does not read the shared store. If it should, open SqlReadJournal.Identifier instead.");
            return null;
        }
        var journal = RuntimeHelpers.GetUninitializedObject(type);
        Opened.Add(journal, new SharedQueries(system, plugin, settings.GetTimeSpan($"{id}.refresh-interval", TimeSpan.FromSeconds(1))));
        return journal;
    }

    /// <summary>Returns null if the journal is not from <see cref="Open"/>.</summary>
    /// <exception cref="NotSupportedException">The method is no standard query.</exception>
    public static object? Query(object journal, string method, object?[] arguments)
    {
        if (!Opened.TryGetValue(journal, out var queries))
            return null;
        return typeof(SharedQueries).GetMethod(method) is { } query && query.GetParameters().Length == arguments.Length
            ? query.Invoke(queries, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null)
            : throw new NotSupportedException(
                $"The shared store has only the standard queries of Akka.Persistence.Query. Replace the call of {method} by one of them.");
    }
}
