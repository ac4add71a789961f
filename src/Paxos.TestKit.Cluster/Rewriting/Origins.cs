using System.Runtime.InteropServices;

namespace Paxos.TestKit.AkkaCluster.Rewriting;

internal enum Origin
{
    App,

    /// <summary>Its blocking waits must let the simulation go on.</summary>
    Akka,
    Package,
}

/// <summary>Decides which assemblies are rewritten.</summary>
/// <param name="app">The projects, and the items <c>PaxosRewrite</c>.</param>
/// <param name="kept">The items <c>PaxosKeep</c>.</param>
internal sealed class Origins(string[] app, string[] kept)
{
    // These use the simulation's clocks already.
    private static readonly string[] OfPaxos =
    [
        "Paxos.Actors", "Paxos.AspNetCore", "Paxos.Coordination", "Paxos.Hosting", "Paxos.Protocol", "Paxos.Remoting", "Paxos.TestKit",
        "Paxos.TestKit.Cluster", "Paxos.TestKit.Hosting", "Paxos.TestKit.Xunit2", "Paxos.TestKit.Xunit3", "Paxos.ZooKeeper",
    ];

    private static readonly string[] TestRunners =
    [
        "coverlet", "JetBrains", "Microsoft.CodeCoverage", "Microsoft.Testing", "Microsoft.TestPlatform", "Microsoft.VisualStudio",
        "MSTest", "nunit", "NUnit3", "testcentric", "testhost", "TUnit", "xunit",
    ];

    // These wait for real files, sockets or threads, and a virtual clock would never end their timeouts.
    private static readonly string[] OfRealWorld =
    [
        "DotNetty", "linq2db", "Microsoft.ApplicationInsights", "Microsoft.Data", "MySqlConnector", "Npgsql", "OpenTelemetry",
        "SQLitePCLRaw",
    ];

    // The build step itself has the first one open. The others are very large, and set no timeouts.
    private static readonly string[] Tools = ["Mono.Cecil", "LanguageExt", "Microsoft.CodeAnalysis"];

    /// <summary>Returns null if the assembly stays as it is.</summary>
    public Origin? Of(string name)
    {
        if (OfPaxos.Contains(name) || Array.Exists(kept, IsIn))
            return null;
        if (app.Contains(name))
            return Origin.App;
        if (IsIn("Akka"))
            return Origin.Akka;
        // The shims call the libraries of .NET, of which a package may bring a newer copy.
        var isOfRuntime = File.Exists(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), $"{name}.dll"));
        return isOfRuntime || Array.Exists([.. TestRunners, .. OfRealWorld, .. Tools], IsIn) ? null : Origin.Package;

        bool IsIn(string family) => $"{name}.".StartsWith($"{family}.", StringComparison.OrdinalIgnoreCase);
    }
}
