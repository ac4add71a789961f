using Paxos.Actors;
using Paxos.Actors.State;

namespace Paxos.Cli.Client;

/// <summary>Gets a backup from the first node that can make one. If none can, it asks for the last copy of a node without files.</summary>
internal sealed class BackupClient(NodeClient node, IReadOnlyList<Uri> endpoints)
{
    // A node that sends nothing for so long has stopped or is cut off.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The bytes that the current node has sent.</summary>
    public long Bytes { get; private set; }

    /// <summary>If the answer is <see cref="Answer.Copied"/>, the file has exactly one backup, which is complete and was checked.</summary>
    /// <exception cref="IOException">The file cannot be written. No other node could help with that.</exception>
    public async Task<Outcome> FetchAsync(Stream file, CancellationToken ct)
    {
        var said = new List<string>();
        var refusing = new List<(Uri, string)>();
        await foreach (var (endpoint, silent) in SideBySide.AskAsync(endpoints, node.ProbeAsync, ct))
        {
            var answer = silent ?? await FetchAsync(endpoint, BackupRoute.Path, file, ct);
            if (answer is Answer.Settled settled)
                return new Outcome(ExitCode.Done, settled, endpoint, said);
            var failure = (Answer.Unsettled)answer;
            if (failure is Answer.Invalid invalid)
                return new Outcome(invalid.Code, null, endpoint, [Line(endpoint, failure)]);
            said.Add(Line(endpoint, failure));
            if (failure is not Answer.Unreachable)
                refusing.Add((endpoint, failure.Detail));
        }
        foreach (var (endpoint, refusal) in refusing)
        {
            var answer = await FetchAsync(endpoint, BackupRoute.LastCopyPath, file, ct);
            if (answer is Answer.Settled settled)
                return new Outcome(ExitCode.Done, settled, endpoint, said);
            // That refusal advises this very command.
            if (refusal.Contains(LastCopy.Loss, StringComparison.Ordinal))
                said.Add(Line(endpoint, new Answer.Refused($"no last copy either: {((Answer.Unsettled)answer).Detail}")));
        }
        return new Outcome(refusing.Count > 0 ? ExitCode.Refused : ExitCode.Usage, null, null, said);
    }

    private async Task<Answer> FetchAsync(Uri endpoint, string route, Stream file, CancellationToken ct)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(Patience);
        using var request = new HttpRequestMessage(HttpMethod.Get, endpoint.At(route));
        var (response, failure) = await node.OpenAsync(request, BackupRoute.ContentType, patience.Token);
        if (response is null)
            return failure!;
        var isWriting = false;
        try
        {
            using (response)
            {
                var body = await response.Content.ReadAsStreamAsync(patience.Token);
                var buffer = new byte[64 * 1024];
                file.SetLength(Bytes = 0);
                while (await body.ReadAsync(buffer, patience.Token) is > 0 and var count)
                {
                    patience.CancelAfter(Patience);
                    isWriting = true;
                    await file.WriteAsync(buffer.AsMemory(0, count), patience.Token);
                    isWriting = false;
                    Bytes += count;
                }
            }
            return new Answer.Copied(PaxosBackup.Check(file, "from this node", ct));
        }
        catch (Exception e) when (!isWriting && e is HttpRequestException or IOException or InvalidDataException)
        {
            return await RefusalAsync(endpoint, route, patience.Token) ?? new Answer.Refused($"the copy broke off ({e.Message})");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return new Answer.Refused("the node has stopped sending data");
        }
    }

    // A node can only break off a copy that has begun. If it has found a lost value, it has a notice, and refuses the next copy.
    private async Task<Answer?> RefusalAsync(Uri endpoint, string route, CancellationToken ct)
    {
        if (await node.StatusAsync(endpoint, ct) is not { Status.Notices: [_, ..] })
            return null;
        using var request = new HttpRequestMessage(HttpMethod.Get, endpoint.At(route));
        var (response, failure) = await node.OpenAsync(request, BackupRoute.ContentType, ct);
        response?.Dispose();
        return failure as Answer.Refused;
    }

    private static string Line(Uri endpoint, Answer.Unsettled answer) => $"  {endpoint.ToText()}: {answer.Detail}";
}
