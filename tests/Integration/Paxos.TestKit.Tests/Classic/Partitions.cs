using Akka.Actor;
using Paxos.Actors.Messaging;
using Paxos.Coordination.Messaging;

namespace Partitions;

public sealed class Assigner(IActorRef gateway, string name) : UntypedActor
{
    private readonly SortedSet<string> workers = new(StringComparer.Ordinal);
    private Granted? grant;

    protected override void PreStart()
    {
        gateway.Tell(new Campaign("assigner", name, Self));
        gateway.Tell(new Subscribe<string>("workers/", Self) { IsPrefix = true, AutoResume = true });
    }

    protected override void OnReceive(object message)
    {
        grant = message as Granted ?? grant;
        if (message is Changed<string> { IsReset: true })
            workers.Clear();
        foreach (var change in (message as Changed<string>)?.Changes ?? [])
            _ = change.Value is null ? workers.Remove(change.Key) : workers.Add(change.Key);
        // After a failure, the stored plan may be any earlier one. So the current plan is written again.
        if (message is not (Granted or Changed<string> or RequestFailed) || grant is not { IsHeld: true } || workers.Count == 0)
            return;
        string[] plan = [.. Enumerable.Range(0, 6).Select(partition => workers.ElementAt(partition % workers.Count))];
        gateway.Tell(new Put<string[]>("plan", plan) { Options = new() { FencingToken = grant.Token } });
    }
}

public sealed class Worker(IActorRef gateway, string name, TextWriter output) : UntypedActor
{
    protected override void PreStart()
    {
        gateway.Tell(new PutEphemeral<string>($"workers/{name}", "up", Self));
        gateway.Tell(new Subscribe<string[]>("plan", Self) { AutoResume = true });
    }

    protected override void OnReceive(object message)
    {
        if (message is Changed<string[]> { Changes: [{ Value.Value: var plan }] })
            output.WriteLine($"{name} has {string.Join(' ', Enumerable.Range(0, plan.Length).Where(i => plan[i] == $"workers/{name}"))}");
    }
}
