using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using Paxos.Node.Http;
using Paxos.ZooKeeper.Apache;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.Node.Cli;

/// <summary>Sends a tree to the cluster in parts. Each part can be sent again, because the cluster applies it once.</summary>
internal sealed class ImportClient(NodeClient node, IReadOnlyList<Uri> endpoints)
{
    private const int PartBytes = 512 * 1024;

    // For example, until the nodes have elected another leader.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the outcome of the last part that was sent. Only the last one of all makes the tree visible.</summary>
    /// <param name="onSent">Told the number of bytes after each part.</param>
    public async Task<(Outcome Outcome, bool IsLast)> SendAsync(StoredEnsemble stored, Action<long> onSent, CancellationToken ct)
    {
        var import = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        var (number, sent) = (0, 0L);
        foreach (var bytes in TreeImport.Split(stored.Tree, PartBytes))
        {
            var outcome = await SendAsync(CommandKind.ImportPart, new ImportPart(import, number, bytes), mustReach: number == 0, ct);
            if (outcome.Answer is not Answer.Imported)
                return (outcome, false);
            number++;
            sent += bytes.Length;
            onSent(sent);
        }
        var end = new FinishImport(import, number, stored.Tree.Count, stored.NextZxid);
        return (await SendAsync(CommandKind.FinishImport, end, mustReach: false, ct), true);
    }

    /// <summary>Returns the settings of the first node that tells them, or null.</summary>
    public async Task<ImportTarget?> TargetAsync(CancellationToken ct)
    {
        await foreach (var (_, answer) in SideBySide.AskAsync(endpoints, DescribeAsync, ct))
        {
            if (answer is Answer.Document<ImportTarget> described)
                return described.Content;
        }
        return null;
    }

    private async Task<Answer?> DescribeAsync(Uri endpoint, CancellationToken ct)
    {
        try
        {
            return await node.ProbeAsync(endpoint, ct) ?? await node.SendAsync(
                () => new HttpRequestMessage(HttpMethod.Get, endpoint.At(ZooKeeperRoutes.Import)),
                async (response, token) =>
                    response.StatusCode == HttpStatusCode.OK && await response.Content.ReadFromJsonAsync(Json.Http.ImportTarget, token) is { SaslUsers: not null } target
                        ? new Answer.Document<ImportTarget>(target)
                        : null,
                isWrite: false,
                ct);
        }
        catch (Exception e) when (e is OperationCanceledException or JsonException)
        {
            return null;
        }
    }

    private async Task<Outcome> SendAsync(CommandKind kind, IRecord record, bool mustReach, CancellationToken ct)
    {
        var body = ReplicatedTree.Encode(kind, record);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(Patience);
        var isUnknown = false;
        while (true)
        {
            var outcome = await EndpointRound.RunAsync(node, endpoints, (endpoint, token) => PostAsync(endpoint, body, token), ct);
            isUnknown |= outcome.ExitCode == ExitCode.Unknown;
            var isFinal = outcome.Answer is not null || outcome.Endpoint is not null || (mustReach && outcome.ExitCode == ExitCode.Usage);
            if (isFinal || patience.IsCancellationRequested)
                return isUnknown && outcome.Answer is null ? outcome with { ExitCode = ExitCode.Unknown } : outcome;
            await Task.Delay(RetryDelay, ct);
        }
    }

    private Task<Answer> PostAsync(Uri endpoint, ReadOnlyMemory<byte> body, CancellationToken ct) => node.SendAsync(
        () => new HttpRequestMessage(HttpMethod.Post, endpoint.At(ZooKeeperRoutes.Import)) { Content = new ReadOnlyMemoryContent(body) },
        async (response, token) => response.StatusCode switch
        {
            HttpStatusCode.OK => new Answer.Imported(),
            HttpStatusCode.Conflict when await NodeClient.ProblemAsync(response, token) is { } problem =>
                new Answer.NotChanged(problem.Detail),
            _ => null,
        },
        isWrite: true,
        ct);
}
