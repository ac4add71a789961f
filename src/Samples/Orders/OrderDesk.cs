using Akka.Streams;
using Akka.Streams.Dsl;

namespace Paxos.Samples.Orders;

internal sealed record ShopSettings(bool IsOpen)
{
    public const string Key = "settings";
}

internal sealed record Claim(string Order, string Worker);

internal abstract record ClaimResult
{
    public sealed record Won(string Worker) : ClaimResult;

    public sealed record Closed : ClaimResult;

    public sealed record Failed(Exception Cause) : ClaimResult;
}

/// <summary>Gives each order to the first worker who claims it, on any copy of the service, while the shop is open.</summary>
internal sealed class OrderDesk : ReceiveActor
{
    private readonly PaxosExtension paxos;
    private readonly IRegister<ShopSettings> register;

    // Null until the watch has delivered readable settings.
    private ShopSettings? settings;

    public OrderDesk(PaxosExtension paxos)
    {
        (this.paxos, register) = (paxos, paxos.Register<ShopSettings>(ShopSettings.Key));
        // The watch waits for its node, begins with the current value, and skips unreadable ones. The stream ends with this actor.
        Source.From(() => register.WatchAsync())
            .Select(change => change.Value?.Value ?? new ShopSettings(IsOpen: true))
            .RunForeach(Self.Tell, Context.Materializer());

        Receive<ShopSettings>(current => settings = current);
        Receive<Claim>(claim => ClaimAsync(claim, settings).PipeTo(Sender, failure: cause => new ClaimResult.Failed(cause)));
    }

    private async Task<ClaimResult> ClaimAsync(Claim claim, ShopSettings? known) =>
        (known ?? (await register.ReadAsync())?.Value) is { IsOpen: false }
            ? new ClaimResult.Closed()
            : new ClaimResult.Won(await paxos.DecideAsync($"orders/{claim.Order}", claim.Worker));
}
