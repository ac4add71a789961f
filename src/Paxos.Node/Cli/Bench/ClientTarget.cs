using System.Text;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.Node.Cli;

/// <summary>Sends operations over Akka.Remote, like an app. All clients of the process share one <see cref="PaxosClient"/>.</summary>
internal sealed class ClientTarget(IEnumerable<string> contacts, string app = "") : IBenchTarget
{
    private static readonly TimeSpan PauseBeforeReopening = TimeSpan.FromMilliseconds(100);

    private readonly ClientSystem system = new(contacts, app, "max-in-flight = 1000000");

    private PaxosClient Client => system.Paxos;

    /// <exception cref="UsageException">No member answers. Each operation would only wait for its timeout.</exception>
    public async Task ConnectAsync(Uri endpoint, CancellationToken ct)
    {
        if (await ReadAsync(endpoint, "bench", Consistency.Local, ct) is Answer.Unsettled problem)
            throw new UsageException($"the nodes do not answer over Akka.Remote. {problem.Detail}");
    }

    public Task<Answer> DecideAsync(Uri endpoint, string name, byte[] value, CancellationToken ct) => AnswerAsync(async () =>
    {
        var text = Encoding.UTF8.GetString(value);
        var decided = await Client.DecideAsync(name, text, ct);
        return new Answer.Decided(Encoding.UTF8.GetBytes(decided), decided == text);
    });

    public Task<Answer> WriteAsync(Uri endpoint, string key, byte[] value, Condition condition, TimeSpan? ttl, CancellationToken ct) => AnswerAsync(async () =>
        await Client.Registers.WriteAsync(key, value, condition, ttl, ct: ct) is { Happened: var happened, Version: var version } && happened
            ? new Answer.Written(version)
            : new Answer.Lost(version == 0 ? null : version));

    public Task<Answer> WriteBothAsync(Uri endpoint, string first, string second, byte[] value, CancellationToken ct) => AnswerAsync(async () =>
    {
        var transaction = new RegisterTransaction
        {
            If = [RegisterCheck.Exists(first), RegisterCheck.Exists(second)],
            Then = [RegisterStep.Put(first, value), RegisterStep.Put(second, value)],
        };
        return new Answer.Document<RegisterTransactionResult>(await Client.Registers.TransactAsync(transaction, ct: ct));
    });

    public Task<Answer> TransactAsync<T>(Func<TypedTransaction, Task<T>> transact, CancellationToken ct) =>
        AnswerAsync(async () => new Answer.Document<T>(await Client.Registers.TransactAsync(transact, ct: ct)));

    public Task<Answer> ReadAsync(Uri endpoint, string key, Consistency consistency, CancellationToken ct) => AnswerAsync(async () =>
        await Client.Registers.ReadAsync(key, consistency, ct) is { } item ? new Answer.Found(item.Version, item.Value.ToArray()) : new Answer.Absent());

    public async Task WatchAsync(IReadOnlyList<Uri> endpoints, string key, IBenchWatch watch, CancellationToken ct)
    {
        for (WatchPosition? after = null; ; await Task.Delay(PauseBeforeReopening, ct))
        {
            try
            {
                // The watch moves to another member by itself. It ends only if a member refuses it.
                await foreach (var e in Client.Registers.WatchAsync(key, isPrefix: false, after, ct: ct))
                {
                    after = e.Position;
                    if (e.Kind == RegisterEventKind.Reset)
                        watch.OnReset();
                    else if (e is { Kind: RegisterEventKind.Put, Value: { } value })
                        watch.OnPut(value.Span);
                }
            }
            catch (PaxosException e)
            {
                watch.OnBreak(e.Message);
            }
        }
    }

    public ValueTask DisposeAsync() => system.DisposeAsync();

    private static async Task<Answer> AnswerAsync(Func<Task<Answer>> ask)
    {
        try
        {
            return await ask();
        }
        catch (NotAppliedException e)
        {
            return new Answer.Refused(e.Message);
        }
        catch (Exception e) when (e is PaxosException or OperationCanceledException)
        {
            return new Answer.Unknown(e.Message);
        }
    }
}
