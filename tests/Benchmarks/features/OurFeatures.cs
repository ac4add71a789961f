using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Coordination;

/// <param name="contacts">The members' addresses for Akka.Remote.</param>
/// <param name="url">The HTTP address of the leader.</param>
internal sealed class OurFeatures(string[] contacts, string url) : IFeatures
{
    private const int PageSize = 1000;

    private readonly PaxosClient paxos = PaxosClient.For(ActorSystem.Create("features", ConfigurationFactory.ParseString($$"""
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        paxos.client.contacts = [{{string.Join(", ", contacts.Select(contact => $"\"{contact}\""))}}]
        """).WithFallback(PaxosExtension.RemotingConfig())));

    public Task WriteAsync(string key, string value) => paxos.Register<string>(key).WriteAsync(value);

    public async Task WriteOverHttpAsync(HttpClient http, string key, string value)
    {
        using var response = await http.PutAsync($"{url}/v1/registers/{key}", new StringContent(value));
        response.EnsureSuccessStatusCode();
    }

    public async Task<int> ListAsync(string prefix)
    {
        var (count, after) = (0, (string?)null);
        do
        {
            var page = await paxos.Registers.RangeAsync(prefix, after, PageSize);
            (count, after) = (count + page.Items.Count, page.Next);
        }
        while (after is not null);
        return count;
    }

    public async Task WatchAsync(string key, Action<string> onValue, CancellationToken ct)
    {
        var changes = paxos.Register<string>(key).WatchAsync(ct: ct).GetAsyncEnumerator(ct);
        // The first event has the current value.
        await changes.MoveNextAsync();
        _ = Task.Run(async () =>
        {
            await using (changes)
            {
                while (await changes.MoveNextAsync())
                    onValue(changes.Current.Value!.Value);
            }
        }, CancellationToken.None);
    }

    public Task<Func<Task>> LockerAsync(string name) =>
        Task.FromResult<Func<Task>>(async () => await (await paxos.Lock(name).AcquireAsync()).DisposeAsync());
}
