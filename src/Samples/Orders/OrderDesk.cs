using System.Runtime.CompilerServices;
using Akka.Event;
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
    private static readonly RestartSettings Backoff = RestartSettings.Create(TimeSpan.FromSeconds(0.1), TimeSpan.FromSeconds(10), 0.2);

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly PaxosExtension paxos;
    private readonly IRegister<ShopSettings> register;

    // Null until the watch has delivered readable settings.
    private ShopSettings? settings;

    public OrderDesk(PaxosExtension paxos)
    {
        (this.paxos, register) = (paxos, paxos.Register<ShopSettings>(ShopSettings.Key));
        // The stream ends with this actor.
        RestartSource.WithBackoff(() => Source.From(() => WatchAsync()), Backoff).RunForeach(Self.Tell, Context.Materializer());

        Receive<ShopSettings>(current => settings = current);
        Receive<Claim>(claim => ClaimAsync(claim, settings).PipeTo(Sender, failure: cause => new ClaimResult.Failed(cause)));
    }

    // A watch waits for its node, and begins with the current value.
    private async IAsyncEnumerable<ShopSettings> WatchAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        var options = new WatchOptions { OnUnreadable = value => log.Warning("The desk keeps its settings. {0}", value.Cause.Message) };
        await foreach (var change in register.WatchAsync(options: options, ct: ct))
            yield return change.Value?.Value ?? new ShopSettings(IsOpen: true);
    }

    private async Task<ClaimResult> ClaimAsync(Claim claim, ShopSettings? known) =>
        (known ?? (await register.ReadAsync())?.Value) is { IsOpen: false }
            ? new ClaimResult.Closed()
            : new ClaimResult.Won(await paxos.DecideAsync($"orders/{claim.Order}", claim.Worker));
}
