namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class TemporaryDirectoryTests
{
    [UnixFact]
    public Task The_doctor_names_the_variable_and_reports_no_damage() =>
        AssertNamesVariableAsync(NodeProcess.Built, "doctor", AppContext.BaseDirectory);

    [UnixFact]
    public Task The_campaign_names_the_variable_and_blames_no_seed() =>
        AssertNamesVariableAsync(NodeProcess.Verification, "torture", "--whole-nodes", "--runs", "1");

    private static async Task AssertNamesVariableAsync(string program, params string[] arguments)
    {
        var missing = Path.Combine(AppContext.BaseDirectory, "missing");
        await using var process = new NodeProcess(program, arguments, environment: [$"TMPDIR={missing}"]);

        Assert.Equal(2, await process.ExitAsync());
        Assert.Contains("Set TMPDIR", process.Printed);
        Assert.DoesNotContain("Exception", process.Printed);
    }
}
