using System.Data.Common;
using System.Diagnostics.CodeAnalysis;

namespace Paxos.Actors.Storage;

/// <summary>Gets a password from the app's callback, with one call at a time. Any thread may use it.</summary>
/// <remarks>If the callback fails, the last password stays in use, because it may still be valid.</remarks>
internal sealed class ExpiringPassword(Func<CancellationToken, ValueTask<string>> callback, TimeProvider time)
{
    /// <summary>A call that takes longer has failed.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    private const string Option = "Database.PasswordProvider";

    // The wait for a call if the last password is the better bet. It leaves a connection time to log in.
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private Task? call;
    private long calledAt;
    private long? answeredAt;
    private volatile string? last;
    private volatile string? failure;

    /// <summary>Why the last call has failed, or null.</summary>
    public string? Failure => failure;

    public bool IsKnown => last is not null;

    /// <summary>Returns the password. Calls the callback first, unless it has answered within <paramref name="maxAge"/>.</summary>
    /// <param name="isForLogin">False if the caller may get a connection that is logged in already, so that it must not wait long.</param>
    /// <exception cref="DbException">The callback has never returned a password.</exception>
    public string Get(TimeSpan maxAge, bool isForLogin = true)
    {
        var pending = Renew(maxAge);
        // A callback is slow when it fetches a new token, which is when the last one expires.
        if (failure is null && (isForLogin || last is null))
            pending.Wait();
        else if (ShortWait - time.GetElapsedTime(Volatile.Read(ref calledAt)) is { Ticks: > 0 } rest)
            pending.Wait(rest);
        return last ?? throw new NoPasswordException(failure!);
    }

    /// <summary>Like <see cref="Get"/>, but it does not wait. The task never fails.</summary>
    public Task Renew(TimeSpan maxAge)
    {
        lock (gate)
        {
            if (call is null || (answeredAt is { } at && IsStale(at, maxAge)))
            {
                (calledAt, answeredAt) = (time.GetTimestamp(), null);
                call = Task.Run(CallAsync);
            }
            return call;
        }
    }

    // A login may time out while it waits for a slow call. Its retry must get that answer, and not begin another such call.
    private bool IsStale(long at, TimeSpan maxAge) =>
        time.GetElapsedTime(at) is var age && age >= maxAge && (failure is not null || age >= time.GetElapsedTime(calledAt, at));

    private async Task CallAsync()
    {
        using var timeout = new CancellationTokenSource(CallTimeout, time);
        var token = timeout.Token;
        try
        {
            // The callback may block its thread, or ignore the token.
            var password = await Task.Run(() => callback(token).AsTask(), token).WaitAsync(token).ConfigureAwait(false);
            (last, failure) = string.IsNullOrEmpty(password) ? (last, $"{Option} has returned no password") : (password, null);
        }
        catch (Exception e)
        {
            var cause = last is null ? e.Message : e.Message.Replace(last, "***", StringComparison.Ordinal);
            failure = token.IsCancellationRequested
                ? $"{Option} has not returned within {CallTimeout.TotalSeconds} s"
                : $"{Option} has thrown {e.GetType().Name}: {cause.ReplaceLineEndings(" ").TrimEnd('.')}";
        }
        lock (gate)
            answeredAt = time.GetTimestamp();
    }

    // The node treats a DbException as an outage of the database.
    [SuppressMessage("Design", "CA1032", Justification = "Only this class throws it.")]
    private sealed class NoPasswordException(string message) : DbException(message);
}
