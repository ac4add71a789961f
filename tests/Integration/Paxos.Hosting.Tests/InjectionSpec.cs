using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Members;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Coordination;

namespace Paxos.Hosting.Tests;

/// <summary>An app can replace what is injected.</summary>
public sealed class InjectionSpec
{
    private static readonly PaxosOptions Alone = new()
    {
        SingleNode = true,
        TemporaryData = true,
        WaitUntilReady = true,
        Journal = PaxosJournal.Segments,
        OperationTimeout = TimeSpan.FromMinutes(1),
    };

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Decorators_and_mocks_have_locks_and_elections()
    {
        await using var apps = new Apps();
        var services = await apps.StartAsync(akka => akka.WithPaxos(Alone));
        var (decorator, injected) = (new Decorator(services.GetRequiredService<IPaxos>()), services.GetRequiredService<ICoordination>());
        IPaxos mock = new Mock(injected);

        await using var held = await decorator.Lock("reports").AcquireAsync(Ct);
        await using var leading = await mock.Election("chief").CampaignAsync("me", Ct);

        Assert.Null(await mock.Lock("reports").TryAcquireAsync(Ct));
        Assert.Equal("me", (await decorator.Election("chief").GetLeaderAsync(Ct))?.Value);
        Assert.Single((await decorator.ListLocksAsync(ct: Ct)).Items);
        Assert.Contains("implement ICoordination", Assert.Throws<ArgumentException>(() => new Decorator(null).Lock("reports")).Message);
    }

    [Fact]
    public async Task Members_are_named_by_strings()
    {
        await using var apps = new Apps();
        var members = (await apps.StartAsync(akka => akka.WithPaxos(Alone))).GetRequiredService<IMembers>();

        await Assert.ThrowsAsync<MembershipRefusedException>(() => members.PromoteAsync("stranger", Ct));
        await Assert.ThrowsAsync<ArgumentException>(() => members.RemoveAsync("two words", Ct));
    }

    private class Decorator(IPaxos? inner) : IPaxos
    {
        public IRegisterStore Registers => inner?.Registers!;

        public Task ReadyAsync(CancellationToken ct) => inner!.ReadyAsync(ct);

        public IRegister<T> Register<T>(string key, ICodec<T>? codec = null) => inner!.Register(key, codec);

        public Task<string> DecideAsync(string name, string value, CancellationToken ct = default) => inner!.DecideAsync(name, value, ct);

        public Task<string?> ReadDecisionAsync(string name, CancellationToken ct = default) => inner!.ReadDecisionAsync(name, ct);

        public Task<DecisionPage> ListDecisionsAsync(string prefix, string? after, int limit, CancellationToken ct) =>
            inner!.ListDecisionsAsync(prefix, after, limit, ct);

        public Task<string> WaitForDecisionAsync(string name, CancellationToken ct) => inner!.WaitForDecisionAsync(name, ct);

        public Task<Decision.Retirement> RetireDecisionsAsync(
            string prefix, string? below, bool force, bool dryRun, CancellationToken ct) =>
            inner!.RetireDecisionsAsync(prefix, below, force, dryRun, ct);

        public IStateMachineClient<TCommand, TResult> StateMachine<TCommand, TResult>(string name) =>
            inner!.StateMachine<TCommand, TResult>(name);
    }

    private sealed class Mock(ICoordination coordination) : Decorator(null), ICoordination
    {
        public ILock Lock(string name, LockOptions? options = null) => coordination.Lock(name, options);

        public IElection Election(string name, LockOptions? options = null) => coordination.Election(name, options);
    }
}
