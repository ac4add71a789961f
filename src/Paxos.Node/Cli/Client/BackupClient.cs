using Paxos.Actors;
using Paxos.Actors.State;
using Paxos.Actors.Storage;

namespace Paxos.Node.Client;

/// <summary>Gets a backup from the first node that can make one. If none can, it asks for the last copy of a node without files.</summary>
internal sealed class BackupClient(NodeClient node, IReadOnlyList<Uri> endpoints)
{
    // A node that sends nothing for so long has stopped or is cut off.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The bytes that the current node has sent.</summary>
    public long Bytes { get; private set; }

    /// <summary>The file appears when it is complete and was checked.</summary>
    public async Task<Outcome> FetchAsync(string path, CancellationToken ct)
    {
        var said = new List<string>();
        var refusing = new List<(Uri, string)>();
        await foreach (var (endpoint, silent) in SideBySide.AskAsync(endpoints, node.ProbeAsync, ct))
        {
            var answer = silent ?? await FetchAsync(endpoint, BackupRoute.Path, path, ct);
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
            var answer = await FetchAsync(endpoint, BackupRoute.LastCopyPath, path, ct);
            if (answer is Answer.Settled settled)
                return new Outcome(ExitCode.Done, settled, endpoint, said);
            // That refusal advises this very command.
            if (refusal.Contains(LastCopy.Loss, StringComparison.Ordinal))
                said.Add(Line(endpoint, new Answer.Refused($"no last copy either: {((Answer.Unsettled)answer).Detail}")));
        }
        return new Outcome(refusing.Count > 0 ? ExitCode.Refused : ExitCode.Usage, null, null, said);
    }

    private async Task<Answer> FetchAsync(Uri endpoint, string route, string path, CancellationToken ct)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(Patience);
        using var request = new HttpRequestMessage(HttpMethod.Get, endpoint.At(route));
        var (response, failure) = await node.OpenAsync(request, BackupRoute.ContentType, patience.Token);
        if (response is null)
            return failure!;
        var part = path + ".part";
        try
        {
            using (response)
            {
                await using var file = Create(part);
                await CopyAsync(await response.Content.ReadAsStreamAsync(patience.Token), file, patience);
                file.Flush();
                FileSync.Sync(file.SafeFileHandle, part);
            }
            var summary = PaxosBackup.Check(part);
            // Until the name is durable, a failure deletes the file again.
            try
            {
                new DurableFile().Move(part, path, overwrite: false);
            }
            catch when (!File.Exists(part))
            {
                File.Delete(path);
                throw;
            }
            return new Answer.Copied(summary);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return await RefusalAsync(endpoint, route, patience.Token) ?? new Answer.Refused($"the copy broke off ({e.Message})");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return new Answer.Refused("the node has stopped sending data");
        }
        finally
        {
            if (File.Exists(part))
                File.Delete(part);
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

    // No other node could help with this failure.
    private static FileStream Create(string part)
    {
        try
        {
            // A file that a crash has left may have another mode.
            File.Delete(part);
            return PrivateFiles.Open(part, FileMode.CreateNew);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"FILE cannot be created: {e.Message}");
        }
    }

    private async Task CopyAsync(Stream from, Stream to, CancellationTokenSource patience)
    {
        var buffer = new byte[64 * 1024];
        Bytes = 0;
        while (await from.ReadAsync(buffer, patience.Token) is > 0 and var count)
        {
            patience.CancelAfter(Patience);
            await to.WriteAsync(buffer.AsMemory(0, count), patience.Token);
            Bytes += count;
        }
    }

    private static string Line(Uri endpoint, Answer.Unsettled answer) => $"  {endpoint.ToText()}: {answer.Detail}";
}
