using System.Net.Http.Json;
using System.Text;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using V3Lockpb;

/// <param name="url">The address of the leader.</param>
internal sealed class EtcdFeatures(string url) : IFeatures
{
    private const int LeaseSeconds = 3600;

    private readonly EtcdClient etcd = new(url, configureChannelOptions: channel => channel.Credentials = ChannelCredentials.Insecure);

    public Task WriteAsync(string key, string value) => etcd.PutAsync(key, value);

    public async Task WriteOverHttpAsync(HttpClient http, string key, string value)
    {
        var put = new { key = Encoding.UTF8.GetBytes(key), value = Encoding.UTF8.GetBytes(value) };
        using var response = await http.PostAsJsonAsync($"{url}/v3/kv/put", put);
        response.EnsureSuccessStatusCode();
    }

    // etcd returns all keys in one answer.
    public async Task<int> ListAsync(string prefix) => (await etcd.GetRangeAsync(prefix)).Kvs.Count;

    public async Task WatchAsync(string key, Action<string> onValue, CancellationToken ct)
    {
        var request = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(key) } };
        await etcd.WatchAsync(request, (WatchResponse response) =>
        {
            foreach (var change in response.Events.Where(_ => !ct.IsCancellationRequested))
                onValue(change.Kv.Value.ToStringUtf8());
        });
    }

    // A caller keeps its lease for all acquisitions, as a session of etcd's own client does.
    public async Task<Func<Task>> LockerAsync(string name)
    {
        var lease = await etcd.LeaseGrantAsync(new LeaseGrantRequest { TTL = LeaseSeconds });
        var request = new LockRequest { Name = ByteString.CopyFromUtf8(name), Lease = lease.ID };
        return async () => await etcd.UnlockAsync(new UnlockRequest { Key = (await etcd.LockAsync(request)).Key });
    }
}
