using System.Globalization;
using Paxos.Samples.Bank;

// dotnet run --project src/Samples/Bank
// The program starts itself three more times, once for each node: bank node ID VERSION DIRECTORY PORT PORT PORT
if (args is ["node", var id, var version, var directory, .. var ports])
{
    await BankNode.RunAsync(id, Number(version), directory, [.. ports.Select(Number)]);
    return 0;
}
try
{
    using var trial = new Trial();
    return await trial.RunAsync();
}
catch (TimeoutException e)
{
    Console.WriteLine(e.Message);
    return 1;
}

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
