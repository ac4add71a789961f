using Paxos.Actors.Registers;

namespace Paxos.Coordination.Tests.Cancellation;

/// <param name="Method">The type and the name of the public method. Each overload has a row.</param>
internal sealed record CancelableCall(string Method, Func<CancelingApp, CancellationToken, Task> Run)
{
    /// <summary>True if the call does not end by itself, even in a healthy cluster.</summary>
    public bool Waits { get; init; }

    /// <summary>True if the call may end without a message to another node.</summary>
    public bool IsLocal { get; init; }
}

/// <summary>The public calls that take a token.</summary>
internal static class CancelableCalls
{
    private static readonly byte[] Value = [1];
    private const string Stranger = "stranger";
    private static readonly RegisterTransaction Transaction = new() { Then = [RegisterStep.Put("other", Value)] };

    public static readonly CancelableCall[] OfEveryApp =
    [
        new("IPaxos.ReadyAsync", (app, ct) => app.Paxos.ReadyAsync(ct)) { IsLocal = true },
        new("IPaxos.DecideAsync", (app, ct) => app.Paxos.DecideAsync("name", "x", ct)),
        new("IPaxos.ReadDecisionAsync", (app, ct) => app.Paxos.ReadDecisionAsync("undecided", ct)),
        new("IPaxos.ListDecisionsAsync", (app, ct) => app.Paxos.ListDecisionsAsync(ct: ct)),
        new("IPaxos.RetireDecisionsAsync", (app, ct) => app.Paxos.RetireDecisionsAsync("old", below: null, force: true, ct: ct)),
        new("IPaxos.WaitForDecisionAsync", (app, ct) => app.Paxos.WaitForDecisionAsync("never", ct)) { Waits = true },

        new("IRegisterStore.ReadAsync", (app, ct) => app.Store.ReadAsync("key", ct: ct)),
        new("IRegisterStore.RangeAsync", (app, ct) => app.Store.RangeAsync("", ct: ct)),
        new("IRegisterStore.WriteAsync", (app, ct) => app.Store.WriteAsync("key", Value, idempotencyKey: "once", ct: ct)),
        new("IRegisterStore.PutAsync", (app, ct) => app.Store.PutAsync("key", Value, default, ct)),
        new("IRegisterStore.DeleteAsync", (app, ct) => app.Store.DeleteAsync("key", ct: ct)),
        new("IRegisterStore.RemoveAsync", (app, ct) => app.Store.RemoveAsync("key", default, ct)),
        new("IRegisterStore.DeletePrefixAsync", (app, ct) => app.Store.DeletePrefixAsync("old/", ct: ct)),
        new("IRegisterStore.ForgetFencingTokensAsync", (app, ct) => app.Store.ForgetFencingTokensAsync("old/", ct: ct)),
        new("IRegisterStore.TransactAsync", (app, ct) => app.Store.TransactAsync(Transaction, ct: ct)),
        new("IRegisterStore.OpenSessionAsync", (app, ct) => app.KeepAsync(app.Store.OpenSessionAsync(CancelingApp.Timeout, ct))),
        Watch("IRegisterStore.WatchAsync", (app, ct) => app.Store.WatchAsync("key", isPrefix: false, ct: ct)),
        Watch("RegisterBatches.WatchBatchesAsync", (app, ct) => app.Store.WatchBatchesAsync("", isPrefix: true, ct: ct)),
        Watch("RegisterBatches.WatchBatchesAsync", (app, ct) => app.Store.WatchBatchesAsync<byte[]>("", isPrefix: true, ct: ct)),
        new("RegisterStoreExtensions.RangeAsync", (app, ct) => app.Store.RangeAsync<byte[]>("", ct: ct)),

        new("IRegister.ReadAsync", (app, ct) => app.Number.ReadAsync(ct)),
        new("IRegister.WriteAsync", (app, ct) => app.Number.WriteAsync(1, ct)),
        new("IRegister.PutAsync", (app, ct) => app.Number.PutAsync(1, default, ct)),
        new("IRegister.TryReplaceAsync", (app, ct) => app.Number.TryReplaceAsync(0, 1, ct)),
        new("IRegister.DeleteAsync", (app, ct) => app.Number.DeleteAsync(ct: ct)),
        new("IRegister.RemoveAsync", (app, ct) => app.Number.RemoveAsync(default, ct)),
        Watch("IRegister.WatchAsync", (app, ct) => app.Number.WatchAsync(ct: ct)),
        // The second update waits for its turn.
        new("RegisterUpdates.UpdateAsync", (app, ct) => app.Paxos.Register<int>("count").UpdateAsync(count => count + 1, ct: ct)),
        new("RegisterUpdates.UpdateAsync", (app, ct) => app.Paxos.Register<int>("count").UpdateAsync(count => count + 2, ct: ct)),
        new("RegisterUpdates.TransactAsync", (app, ct) => app.Store.TransactAsync(tx => tx.GetAsync<int>("sum"), ct: ct)),
        new("RegisterUpdates.TransactAsync", (app, ct) =>
            app.Store.TransactAsync(async tx => tx.Set("sum", await tx.GetAsync<int>("sum") + 1), ct: ct)),
        new("RegisterStoreExtensions.OpenViewAsync", (app, ct) => app.KeepAsync(app.Store.OpenViewAsync<string>("view/", ct: ct))),
        new("RegisterView.WaitUntilAsync", (app, ct) => app.View.WaitUntilAsync(_ => false, ct)) { Waits = true },

        new("IStateMachineClient.ApplyAsync", (app, ct) => app.Machine.ApplyAsync(1, ct: ct)),
        new("IStateMachineClient.QueryAsync", (app, ct) => app.Machine.QueryAsync(0, ct: ct)),
        new("IStateMachineClient.OpenSessionAsync", (app, ct) => app.KeepAsync(app.Machine.OpenSessionAsync(CancelingApp.Timeout, ct))),
        Watch("IStateMachineClient.WatchAsync", (app, ct) => app.Machine.WatchAsync("topic", ct: ct)),
        new("IMachineSession.ApplyAsync", (app, ct) => app.Session.ApplyAsync(1, ct)),

        new("ILock.AcquireAsync", (app, ct) => app.KeepAsync(app.Lock("free").AcquireAsync(ct))),
        new("ILock.AcquireAsync", (app, ct) => app.Lock("taken").AcquireAsync(ct)) { Waits = true },
        new("ILock.TryAcquireAsync", (app, ct) => app.KeepAsync(app.Lock("tried").TryAcquireAsync(ct))),
        new("IElection.CampaignAsync", (app, ct) => app.KeepAsync(app.Election("free").CampaignAsync("me", ct))),
        new("IElection.CampaignAsync", (app, ct) => app.Election("taken").CampaignAsync("me", ct)) { Waits = true },
        new("IElection.GetLeaderAsync", (app, ct) => app.Election("taken").GetLeaderAsync(ct)),
        Watch("IElection.ObserveAsync", (app, ct) => app.Election("taken").ObserveAsync(ct)),
        new("LeaseLists.ListLocksAsync", (app, ct) => app.Paxos.ListLocksAsync(ct: ct)),
        new("LeaseLists.ListLeasesAsync", (app, ct) => app.Paxos.ListLeasesAsync(ct: ct)),
        new("LeaseLists.ListElectionsAsync", (app, ct) => app.Paxos.ListElectionsAsync(ct: ct)),
    ];

    public static readonly CancelableCall[] OfMembers =
    [
        new("IStateMachineClient.QueryAsync", (app, ct) => app.Machine.QueryAsync((OpenSessions machine) => machine.Count, ct: ct)),
        new("IStateMachineClient.QueryAsync", (app, ct) =>
            app.Machine.QueryAsync((OpenSessions machine) => machine.Count, ct: ct)),
        new("PaxosExtension.BackupAsync", (app, ct) => app.Node.BackupAsync(Stream.Null, ct)),
        new("PaxosExtension.AcceptResultsAsync", (app, ct) => app.Node.AcceptResultsAsync(OpenSessions.Name, ct)) { IsLocal = true },
        // These changes leave the voters as they are.
        new("IMembers.FoundAsync", (app, ct) => app.Node.Members.FoundAsync(ct)) { IsLocal = true },
        new("IMembers.AddAsync", (app, ct) => app.Node.Members.AddAsync("b", ct: ct)),
        new("IMembers.PromoteAsync", (app, ct) => app.Node.Members.PromoteAsync(Stranger, ct)),
        new("IMembers.RemoveAsync", (app, ct) => app.Node.Members.RemoveAsync(Stranger, ct)),
        new("IMembers.ReplaceAsync", (app, ct) => app.Node.Members.ReplaceAsync(Stranger, ct: ct)),
        new("IMembers.TransferLeadershipAsync", (app, ct) => app.Node.Members.TransferLeadershipAsync(Stranger, ct))
        {
            IsLocal = true,
        },
        new("IMembers.PauseHealingAsync", (app, ct) => app.Node.Members.PauseHealingAsync(ct)),
        new("IMembers.ResumeHealingAsync", (app, ct) => app.Node.Members.ResumeHealingAsync(ct)),
    ];

    /// <summary>These calls need no cluster, and have tests of their own.</summary>
    public static readonly string[] Offline =
        ["PaxosExtension.BackupLastCopyAsync", "PaxosBackup.RestoreAsync", "PaxosBackup.RestoreAsync"];

    private static CancelableCall Watch<T>(string method, Func<CancelingApp, CancellationToken, IAsyncEnumerable<T>> watch) =>
        new(method, async (app, ct) => await watch(app, ct).CountAsync(CancellationToken.None)) { Waits = true };
}
