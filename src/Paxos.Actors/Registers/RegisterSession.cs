using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>Owns registers, which are deleted together when the session is disposed or expires.</summary>
public interface IRegisterSession : IAsyncDisposable
{
    /// <summary>For <see cref="RegisterOptions.Session"/>.</summary>
    ulong Id { get; }

    /// <summary>
    /// Canceled when the session has ended, or may soon end because this process cannot reach the leader. Open a new session, and write its
    /// keys again. A pause of this process can delay the cancellation.
    /// </summary>
    CancellationToken Ended { get; }
}

/// <summary>Keeps a session of the registers alive with the timing of a <see cref="LogSession"/>.</summary>
internal sealed class RegisterSession(ReplicatedRegisters store, LogSession session) : IRegisterSession
{
    public ulong Id => session.Number;

    public CancellationToken Ended => session.Ended;

    /// <inheritdoc cref="LogSession.IsOverdue"/>
    public bool IsOverdue => session.IsOverdue;

    public static async Task<IRegisterSession> OpenAsync(ReplicatedRegisters store, TimeSpan timeout, CancellationToken ct)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.FromMilliseconds(RegisterCommand.OpenSession.MinTimeoutMs));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeout, TimeSpan.FromMilliseconds(Sessions.MaxTimeoutMs));
        return new RegisterSession(store, await LogSession.OpenAsync(new Translation(store), timeout, ct).ConfigureAwait(false));
    }

    public static SessionKeeper NewKeeper(ReplicatedRegisters store) => new(new Translation(store));

    public ValueTask DisposeAsync()
    {
        if (!session.IsLost)
            return new(session.CloseAsync());
        // The owner is probably cut off, and does not wait.
        store.CloseSessionInBackground(Id);
        return default;
    }

    private sealed class Translation(ReplicatedRegisters store) : ISessionCalls
    {
        // The session that an opening without an answer may have opened. A repetition must not open another one.
        private ulong? idInDoubt;

        public SessionContext Sessions => store.Context;

        public SessionKeeper Keeper => store.Keeper;

        public async Task<Value> SendAsync(Command command, CancellationToken ct)
        {
            try
            {
                if (command is Command.KeepAllAlive all)
                    return await store.RenewSessionsAsync(all.Sessions, ct).ConfigureAwait(false);
                var result = new CanonicalWriter(CanonicalWriter.MaxNumberBytes);
                if (command is Command.Open open)
                    result.Number(await CreateAsync(open.TimeoutMs, ct).ConfigureAwait(false));
                else if (command is Command.KeepAlive renewal)
                    await store.RenewSessionAsync(renewal.Session, ct).ConfigureAwait(false);
                else
                    await store.CloseSessionAsync(((Command.Close)command).Session, idempotencyKey: null, ct).ConfigureAwait(false);
                return result.Taken;
            }
            // The node's own session in the log has expired. This one may live on.
            catch (SessionExpiredException e) when (e.RegisterSession is null)
            {
                throw new NotAppliedException(NotAppliedReason.NoQuorum, e.Message);
            }
        }

        private async Task<ulong> CreateAsync(ulong timeoutMs, CancellationToken ct)
        {
            var id = idInDoubt ?? store.NewSessionId();
            try
            {
                return await store.CreateSessionAsync(id, timeoutMs, ct).ConfigureAwait(false);
            }
            catch (OutcomeUnknownException)
            {
                idInDoubt = id;
                throw;
            }
            // The id is in use, so the earlier opening was applied.
            catch (NotAppliedException e) when (e.Reason == NotAppliedReason.Contended && idInDoubt is not null)
            {
                return id;
            }
        }
    }
}
