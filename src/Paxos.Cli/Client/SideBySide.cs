using System.Runtime.CompilerServices;

namespace Paxos.Cli.Client;

/// <summary>Asks all endpoints at the same time, so that a node that hangs does not delay a command for long.</summary>
internal static class SideBySide
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>First returns the answers that arrive within a second, in the given order, and then the others as they arrive.</summary>
    /// <param name="ask">Must return an answer even if it is cancelled.</param>
    public static async IAsyncEnumerable<(Uri Endpoint, T Answer)> AskAsync<T>(
        IReadOnlyList<Uri> endpoints, Func<Uri, CancellationToken, Task<T>> ask, [EnumeratorCancellation] CancellationToken ct)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
        deadline.CancelAfter(Timeout);
        var asked = endpoints.Select(async endpoint => (endpoint, await ask(endpoint, deadline.Token))).ToList();
        var patience = Task.Delay(Patience, deadline.Token);
        var late = new List<Task<(Uri, T)>>();
        try
        {
            foreach (var answer in asked)
            {
                if (await Task.WhenAny(answer, patience) == answer)
                    yield return await answer;
                else
                    late.Add(answer);
            }
            await foreach (var answer in Task.WhenEach(late))
                yield return await answer;
        }
        finally
        {
            await deadline.CancelAsync();
        }
    }
}
