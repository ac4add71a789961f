using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// What log rules 6 add to the registers: transactions with their stored results, prefix deletes, sessions and fencing tokens.
/// </summary>
internal sealed class SampleTransactions : ISampleData
{
    /// <summary>The timeout of the session that owns the registers below <see cref="Owned"/>.</summary>
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromHours(20);

    private const ulong Token = 7;

    public static string Owned(string stage) => $"txn/{stage}/owned/";

    public PaxosSetup Add(PaxosSetup setup) => setup;

    public async Task WriteAsync(PaxosExtension paxos, string stage)
    {
        var (store, at) = (paxos.Registers, $"txn/{stage}/");
        foreach (var key in (string[])["source", "read", "prefix/1", "prefix/2"])
            await store.WriteAsync(at + key, "before"u8.ToArray());
        Assert.Equal(2, await store.DeletePrefixAsync($"{at}prefix/"));
        Assert.True((await MoveAsync(store, stage)).Succeeded);
        // From here on, only the stored result has the value that the transaction has read.
        var otherwise = await store.TransactAsync(new()
        {
            If = [RegisterCheck.Value($"{at}read", "other"u8.ToArray())],
            Then = [RegisterStep.Put($"{at}wrong", "wrong"u8.ToArray())],
            Else = [RegisterStep.Put($"{at}read", "after"u8.ToArray()), RegisterStep.Get($"{at}target")],
        });
        Assert.False(otherwise.Succeeded);
        await store.TransactAsync(new() { Then = [RegisterStep.Get($"{at}read")] });

        // The owner never closes this session.
        var open = await store.OpenSessionAsync(SessionTimeout);
        await store.PutAsync($"{Owned(stage)}1", "put"u8.ToArray(), new() { Session = open.Id });
        await store.TransactAsync(new() { Then = [RegisterStep.Put($"{Owned(stage)}2", "step"u8.ToArray(), session: open.Id)] });
        await using (var closed = await store.OpenSessionAsync(SessionTimeout))
            await store.PutAsync($"{at}closed", "gone"u8.ToArray(), new() { Session = closed.Id });

        foreach (var key in (string[])["fenced", "fenced-deleted", "forgotten"])
            await store.PutAsync(at + key, "fenced"u8.ToArray(), new() { FencingToken = Token });
        await store.DeleteAsync($"{at}fenced-deleted");
        await store.DeleteAsync($"{at}forgotten");
        Assert.Equal(1, await store.ForgetFencingTokensAsync($"{at}forgotten"));
    }

    // SampleRegisters fills the same log.
    public Task PadAsync(PaxosExtension paxos) => Task.CompletedTask;

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage)
    {
        var (store, at) = (paxos.Registers, $"txn/{stage}/");
        var retried = await MoveAsync(store, stage);
        List<string> lines =
        [
            $"transaction {stage}: succeeded {retried.Succeeded}, revision {retried.Revision}",
            .. retried.Results.Select(step => $"step {step.Key}: value {Hex(step.Value)}, version {step.Version}"),
            .. (await store.RangeAsync(at)).Items.Select(item => $"register {item.Key}: value {Hex(item.Value)}, version {item.Version}"),
        ];
        foreach (var key in (string[])["fenced", "fenced-deleted", "forgotten"])
        {
            var (lower, same) = (await IsStaleAsync(store, at + key, Token - 1), await IsStaleAsync(store, at + key, Token));
            lines.Add($"fence {at}{key}: {Token - 1} is stale {lower}, {Token} is stale {same}");
        }
        return lines;

        static string Hex(ReadOnlyMemory<byte>? value) => value is { } bytes ? Convert.ToHexString(bytes.Span) : "none";
    }

    // Each call after the first is a retry, and gets the stored result.
    private static Task<RegisterTransactionResult> MoveAsync(IRegisterStore store, string stage) => store.TransactAsync(
        new()
        {
            If = [RegisterCheck.Exists($"txn/{stage}/source"), RegisterCheck.Absent($"txn/{stage}/target")],
            Then =
            [
                RegisterStep.Delete($"txn/{stage}/source"), RegisterStep.Put($"txn/{stage}/target", "moved"u8.ToArray()),
                RegisterStep.Get($"txn/{stage}/read"),
            ],
        },
        idempotencyKey: $"move of {stage}");

    // The condition fails, so the write changes neither the register nor its token.
    private static async Task<bool> IsStaleAsync(IRegisterStore store, string key, ulong token)
    {
        try
        {
            var options = new RegisterOptions { FencingToken = token, Condition = new Condition(long.MaxValue) };
            Assert.False((await store.PutAsync(key, "wrong"u8.ToArray(), options)).Happened);
            return false;
        }
        catch (StaleFencingTokenException)
        {
            return true;
        }
    }
}
