// Calls a node with the clients that run.sh has generated. The ids of sessions and the fencing token need more than 32 bits.
using Microsoft.Kiota.Abstractions.Authentication;
using Microsoft.Kiota.Bundle;

const long Token = 1L << 50;
byte[] binary = [0xFF, 0, 0xFE];
var (passed, failed) = (0, 0);
var http = new HttpClient(new HttpClientHandler { UseProxy = false });

var adapter = new DefaultRequestAdapter(new AnonymousAuthenticationProvider(), httpClient: http) { BaseUrl = args[0] };
var kiota = new ByKiota.ApiClient(adapter).V1;
var first = (await kiota.Sessions.PostAsync(request => request.QueryParameters.Timeout = "1h")).Id.Value;
await kiota.Registers["kiota/a"].PutAsync(new MemoryStream(binary), request => request.QueryParameters.Session = first);
await CheckAsync("Kiota reads", async () => IsBinary(await kiota.Registers["kiota/a"].GetAsync()));
await CheckAsync("Kiota lists", async () => (await kiota.Registers.GetAsync()).Items.Single().Session == first);
await CheckAsync("Kiota transacts", async () => (await kiota.Transactions.PostAsync(new()
{
    If = [new() { Key = "kiota/a", Base64 = Convert.ToBase64String(binary) }],
    Then = [new() { Op = ByKiota.Models.Step_op.Put, Key = "kiota/b", Text = "open", Session = first, Fence = Token }],
})).Succeeded == true);
await CheckAsync("Kiota closes", async () => (await kiota.Sessions[first].DeleteAsync()).DeletedProp == 2);
await CheckAsync("Kiota decides", async () => await kiota.Decisions["kiota"].PostAsync("blue") == "blue");
await CheckAsync("Kiota reads the status", async () => (await kiota.Status.GetAsync()).Node == "a");

var nswag = new ByNSwag.Client(http) { BaseUrl = args[0] };
var second = (await nswag.OpenSessionAsync("1h")).Id;
await nswag.PutRegisterAsync("nswag/a", null, null, null, null, null, null, second, Token, null, new MemoryStream(binary));
await CheckAsync("NSwag reads", async () => IsBinary((await nswag.GetRegisterAsync("nswag/a", null, null, null, null, null)).Stream));
await CheckAsync("NSwag lists", async () =>
    (await nswag.ListRegistersAsync("", null, null, null, null, null)).Items.Single().Session == second);
await CheckAsync("NSwag transacts", async () => (await nswag.TransactAsync(null, null, null, new()
{
    If = [new() { Key = "nswag/a", Exists = true }],
    Then = [new() { Op = ByNSwag.StepOp.Put, Key = "nswag/b", Text = "open", Session = second }],
})).Succeeded);
await CheckAsync("NSwag lists the sessions", async () => (await nswag.ListSessionsAsync(null, null)).Items.Single().Keys.Count == 2);
await CheckAsync("NSwag decides", async () => await nswag.DecideAsync("nswag", "blue") == "blue");
await CheckAsync("NSwag reads the status", async () => (await nswag.GetStatusAsync()).Node == "a");

Console.WriteLine($"{passed} passed, {failed} failed");
return failed;

bool IsBinary(Stream stream) => new BinaryReader(stream).ReadBytes(binary.Length + 1).SequenceEqual(binary);

async Task CheckAsync(string what, Func<Task<bool>> holds)
{
    var check = holds();
    await Task.WhenAny(check);
    var isRight = check is { IsCompletedSuccessfully: true, Result: true };
    _ = isRight ? passed++ : failed++;
    Console.WriteLine($"{(isRight ? "ok" : "FAILED")}: {what} {check.Exception?.GetBaseException().Message}");
}
