namespace Paxos.TestKit.AkkaCluster.Shims;

/// <summary>The methods of libraries that the kit must see or replace, although no setting lets it.</summary>
internal enum Detour
{
    RemoteTell,
    Serialize,
    ActorStart,
    PathOfAsk,
    OpenReadJournal,
    Query,
    SerilogEvent,
}

/// <summary>Rewritten code calls these methods, which do nothing outside virtual time.</summary>
internal static class Detours
{
    /// <summary>Runs before the method's own code, and returns its result instead. Null: that code runs.</summary>
    public static object? Take(Detour detour, string method, object self, object?[] arguments) =>
        Simulation.Current?.Take(detour, method, self, arguments);

    /// <summary>Gets each new <c>MemoryCacheOptions</c>.</summary>
    public static void OnCacheOptions(object options) => Simulation.Current?.OnCacheOptions(options);
}
