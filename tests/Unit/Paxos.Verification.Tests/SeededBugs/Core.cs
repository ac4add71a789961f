using System.Reflection;
using System.Runtime.ExceptionServices;
using System.Runtime.Loader;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Paxos.Scenarios.Playback;
using Paxos.Scenarios.Rendering;
using Paxos.Verification.ModelChecking;
using Paxos.Verification.Simulation;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>
/// Compiles a patched copy of Paxos.Protocol in memory, and loads it beside the real one, with the assemblies that depend on it.
/// </summary>
internal sealed class Core : IDisposable
{
    private const BindingFlags AnyProperty = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.IgnoreCase;

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).StartsWith("System.", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    private static readonly CSharpCompilation Right = PatchedSources.Compilation(
        "Paxos.Protocol", PatchedSources.Of("Paxos.Protocol").Append(SourceFile.Parse(PatchedSources.ImplicitUsings)), References);

    private static readonly JsonSerializerOptions Compact = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    private readonly Context context;

    public Core(SeededBug? bug) => context = new Context(PatchedSources.Emit(Right.With(bug)));

    /// <summary>The core as it is, compiled once for all tests.</summary>
    public static Core WithoutBug => field ??= new Core(bug: null);

    /// <returns>A <see cref="CheckResult"/> from the patched assemblies.</returns>
    public dynamic Check(IReadOnlyDictionary<string, int> options) => Check(typeof(CheckOptions), typeof(ExhaustiveCheck), options);

    /// <returns>A <see cref="LogCheckResult"/> from the patched assemblies.</returns>
    public dynamic CheckLog(IReadOnlyDictionary<string, int> options, string protocol = "paxos") =>
        Check(typeof(LogCheckOptions), typeof(LogCheck), options, (nameof(LogCheckOptions.Protocol), protocol));

    /// <param name="runs">The line "Simulator" of a seeded bug.</param>
    /// <returns>A <see cref="SimulationResult"/> from the patched assemblies.</returns>
    public dynamic Simulate(int seed, string runs)
    {
        var draw = runs switch
        {
            "plain" => nameof(SimulationOptions.Draw),
            "with leases" => nameof(SimulationOptions.DrawWithLeases),
            "with old data" => nameof(SimulationOptions.DrawWithOldData),
            _ => throw new InvalidDataException($"The simulator has no runs '{runs}'."),
        };
        return Call(typeof(LogSimulation), nameof(LogSimulation.Run), seed, Call(typeof(SimulationOptions), draw, seed));
    }

    /// <returns>A <see cref="MoveCheckResult"/> from the patched assemblies.</returns>
    public dynamic CheckMove(IReadOnlyDictionary<string, int> options) => Check(typeof(MoveCheckOptions), typeof(MoveCheck), options);

    /// <returns>A <see cref="StoreCheckResult"/> from the patched assemblies.</returns>
    public dynamic CheckStore(IReadOnlyDictionary<string, int> options) => Check(typeof(StoreCheckOptions), typeof(StoreCheck), options);

    private object Check(Type optionsType, Type check, IReadOnlyDictionary<string, int> options, params (string Name, object Value)[] others)
    {
        var type = Patched(optionsType);
        var its = Activator.CreateInstance(type);
        foreach (var (name, value) in options.Select(option => (option.Key, (object)option.Value)).Concat(others))
        {
            var property = type.GetProperty(name, AnyProperty)
                ?? throw new InvalidDataException($"The exhaustive check has no option '{name}'.");
            property.SetValue(its, value);
        }
        return Call(check, nameof(ExhaustiveCheck.Run), its, null);
    }

    /// <returns>A <see cref="ScenarioRun"/> from the patched assemblies.</returns>
    public dynamic Play(string scenario)
    {
        dynamic parsed = Call(typeof(Scenario), nameof(Scenario.Parse), scenario, "trace.txt");
        return parsed.Run();
    }

    /// <summary>Plays a scenario to the end, even if an expectation is not met.</summary>
    /// <returns>The broken invariant or null, and the result of <see cref="Comparison.FactsOf"/>.</returns>
    public (string? Broken, IReadOnlyList<IReadOnlyList<string>> Course) Observe(string scenario)
    {
        dynamic parsed = Call(typeof(Scenario), nameof(Scenario.Parse), scenario, "trace.txt");
        dynamic run = parsed.Observe();
        var course = (IReadOnlyList<IReadOnlyList<string>>)Call(typeof(Comparison), nameof(Comparison.FactsOf), (object)run);
        return (run.Broken?.Invariant.ToString(), course);
    }

    /// <returns>An <see cref="Animation"/> from the patched assemblies, as the node's HTTP server would send it.</returns>
    public string Animate(string scenario)
    {
        var parsed = Call(typeof(Scenario), nameof(Scenario.Parse), scenario, "trace.txt");
        return JsonSerializer.Serialize(Call(typeof(Animation), nameof(Animation.Of), parsed, 5000, CancellationToken.None), Compact);
    }

    public void Dispose() => context.Unload();

    private Type Patched(Type type) => context.LoadFromAssemblyName(type.Assembly.GetName()).GetType(type.FullName!)!;

    private object Call(Type type, string method, params object?[] arguments)
    {
        try
        {
            var patched = Patched(type);
            var found = patched.GetMethod(method) ?? patched.GetMethod(method, BindingFlags.NonPublic | BindingFlags.Static);
            return found!.Invoke(null, arguments)!;
        }
        catch (TargetInvocationException e) when (e.InnerException is not null)
        {
            ExceptionDispatchInfo.Throw(e.InnerException);
            throw;
        }
    }

    private sealed class Context(byte[] protocol) : AssemblyLoadContext(isCollectible: true)
    {
        protected override Assembly? Load(AssemblyName assemblyName) => assemblyName.Name switch
        {
            "Paxos.Protocol" => LoadFromStream(new MemoryStream(protocol)),
            "Paxos.Verification" or "Paxos.Scenarios" or "Paxos.TestKit" or "Paxos.Actors" =>
                LoadFromStream(new MemoryStream(File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, $"{assemblyName.Name}.dll")))),
            _ => null,
        };
    }
}
