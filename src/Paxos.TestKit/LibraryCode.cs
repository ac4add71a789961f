using System.Collections.Concurrent;
using System.Reflection;
using Akka.Actor;
using Akka.Event;

namespace Paxos.TestKit;

/// <summary>Tells the code of Paxos and Akka.NET from the user's.</summary>
internal static class LibraryCode
{
    private static readonly string[] Names =
    [
        "Akka", "Paxos.Actors", "Paxos.AspNetCore", "Paxos.Coordination", "Paxos.Hosting", "Paxos.Protocol", "Paxos.Remoting",
        "Paxos.TestKit", "Paxos.ZooKeeper",
    ];

    private static readonly ConcurrentDictionary<Assembly, bool> Known = [];

    // Some apps have names like Akka.Shop. Unlike a package, a project has its symbols beside it.
    public static bool Contains(Assembly assembly) => Known.GetOrAdd(assembly, static each =>
        each.FullName!.Split(',')[0] is var name && Owns(name) && !name.EndsWith(".Tests", StringComparison.Ordinal)
        && !(name.StartsWith("Akka.", StringComparison.Ordinal) && File.Exists(Path.ChangeExtension(each.Location, "pdb"))));

    public static bool HasWritten(LogEvent entry)
    {
        // With an ILogger, the source is the category.
        if (entry.LogClass.Name == "ILogger")
            return entry.LogSource.StartsWith("Microsoft.", StringComparison.Ordinal) || IsLibraryType(entry.LogSource);
        // Such a logger is the system's own, or has only a name.
        var isAnonymous = entry.LogClass == typeof(DummyClassForStringSources) || entry.LogClass.IsAssignableTo(typeof(ActorSystem));
        return isAnonymous ? entry.LogSource.Split(' ', '(')[0] is "Cluster" or "remoting" : Contains(entry.LogClass.Assembly);
    }

    private static bool IsLibraryType(string name) => Owns(name) && !name.Contains(".Tests.", StringComparison.Ordinal);

    private static bool Owns(string name) => Array.Exists(Names, own => $"{name}.".StartsWith($"{own}.", StringComparison.Ordinal));
}
