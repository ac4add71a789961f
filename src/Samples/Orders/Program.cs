using Paxos.Actors.Messaging;
using Paxos.AspNetCore;
using Paxos.Samples.Orders;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
if (builder.Configuration["Paxos:Node"] is null)
    return await ThreeCopies.RunAsync(args);

builder.Services.AddOrders(builder.Configuration).AddHealthChecks();
builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireToken(builder.Configuration["OperatorToken"]));
var app = builder.Build();

// Longer than paxos.operation-timeout, so that the caller learns why a call has failed.
var patience = TimeSpan.FromSeconds(10);
app.MapPost("/orders/{id}/claim/{worker}", async (IRequiredActor<OrderDesk> desk, string id, string worker) =>
    await desk.ActorRef.Ask<ClaimResult>(new Claim(id, worker), patience) switch
    {
        ClaimResult.Won won => Results.Text(won.Worker),
        ClaimResult.Failed failed => Failure(failed.Cause),
        _ => Results.Problem("The shop is closed.", statusCode: StatusCodes.Status409Conflict),
    });
app.MapPut("/settings", async (IRequiredActor<PaxosGateway> gateway, ShopSettings settings) =>
    await gateway.ActorRef.Ask<GatewayReply>(new Put<ShopSettings>(ShopSettings.Key, settings), patience) is RequestFailed failed
        ? Failure(failed.Cause)
        : Results.NoContent());
// The orders with a lower id of the same length are forgotten, and can never be claimed again.
app.MapDelete("/orders", async (IPaxos paxos, string below) =>
{
    try
    {
        return Results.Ok((await paxos.RetireDecisionsAsync("orders/", $"orders/{below}")).Count);
    }
    catch (Exception e) when (e is PaxosException or ArgumentException)
    {
        return Failure(e);
    }
}).RequireAuthorization("operators");
app.MapGet("/truck", async Task<object?> (IRegister<Truck> last) =>
{
    try
    {
        return (await last.ReadAsync())?.Value;
    }
    catch (PaxosException e)
    {
        return Failure(e);
    }
});
app.MapHealthChecks("/ready");
app.MapPaxosAdmin("operators");
await app.RunAsync();
return 0;

// A claim, a retirement and a change of the settings are all safe to repeat.
static IResult Failure(Exception cause) => Results.Problem(cause.Message, statusCode: cause switch
{
    ArgumentException or RetirementRefusedException => StatusCodes.Status400BadRequest,
    DecisionRetiredException => StatusCodes.Status410Gone,
    _ => StatusCodes.Status503ServiceUnavailable,
});
