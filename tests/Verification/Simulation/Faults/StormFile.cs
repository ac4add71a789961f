using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>A storm that broke an invariant. A replay breaks it again if the protocol has not changed.</summary>
/// <param name="What">The nodes, slots, ballots and entries that broke it.</param>
/// <param name="Seed">Determines everything except the faults.</param>
internal sealed record StormFile(LogInvariant Breaks, string What, int Seed, SimulationOptions Options)
{
    private static readonly JsonSerializerOptions Json = new()
    {
        WriteIndented = true,
        Converters = { new JsonStringEnumConverter() },
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        RespectRequiredConstructorParameters = true,
        RespectNullableAnnotations = true,
    };

    /// <exception cref="FormatException">The text is not a valid storm file.</exception>
    public static StormFile Parse(string text)
    {
        try
        {
            var file = JsonSerializer.Deserialize<StormFile>(text, Json) ?? throw new FormatException("The storm file is empty.");
            // Refuses numbers such as 1e400, which are read as infinity.
            _ = file.Write();
            return file;
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    public string Write() => JsonSerializer.Serialize(this, Json);

    /// <summary>Runs the storm again, with a trace.</summary>
    public SimulationResult Replay() => LogSimulation.Run(Seed, Options with { IsTraced = true });
}
