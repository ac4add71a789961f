using Paxos.Bench.Growth.Apis;

namespace Paxos.Bench.Growth;

/// <summary>An interface of the product.</summary>
/// <param name="Api">The class that adapts it. The workloads that it supports follow from that type.</param>
internal sealed record Via(string Name, Type Api, Func<FreshCluster, Task<object>> ConnectAsync)
{
    public static readonly IReadOnlyList<Via> All =
    [
        Of("member", cluster => Task.FromResult(new MethodApi(cluster.Member))),
        Of("client", async cluster => new MethodApi(await cluster.StartClientAsync())),
        Of("member's actors", cluster => Task.FromResult(new MemberMessageApi(cluster.Member, cluster.MemberSystem))),
        Of("client's actors", async cluster => new MessageApi(await cluster.StartClientAsync(), cluster.ClientSystem!)),
        Of("HTTP", async cluster => new HttpApi(await cluster.StartHttpAsync())),
    ];

    private static Via Of<TApi>(string name, Func<FreshCluster, Task<TApi>> connect)
        where TApi : class => new(name, typeof(TApi), async cluster => await connect(cluster));
}
