using System.Globalization;
using System.Text;
using System.Text.Json;
using Paxos.Actors.Registers;

namespace Paxos.Node.Http;

/// <summary>
/// Writes server-sent events. A client resumes after the last <c>id</c> that it received. So an event has an id only if everything up to
/// its revision has been sent.
/// </summary>
/// <param name="clientHasId">The client has an id to resume after.</param>
internal sealed class RegisterEventWriter(HttpResponse response, bool isPrefix, bool clientHasId)
{
    /// <summary>
    /// A larger value is encoded and sent in pieces, so that a slow client holds no copy of it. Base64 has no padding after a multiple of 3.
    /// </summary>
    public const int PieceBytes = 24 * 1024;

    private const string ValueBegins = "\"value\":\"";

    // Only the next event shows whether this one ends the reset of a prefix.
    private RegisterEvent? heldReset;

    public async Task WriteAsync(RegisterEvent e, CancellationToken ct)
    {
        if (heldReset is { } reset)
            await WriteAsync(reset, isComplete: e.Kind != RegisterEventKind.Reset, ct);
        heldReset = isPrefix && e.Kind == RegisterEventKind.Reset ? e : null;
        if (e.Kind == RegisterEventKind.Progress)
            await WriteCommentAsync(string.Create(CultureInfo.InvariantCulture, $"{RegisterWatch.Applied}{e.Revision}"), ct);
        else if (heldReset is null)
            await WriteAsync(e, isComplete: !e.HasMore, ct);
    }

    public Task WriteCommentAsync(string text, CancellationToken ct) => WriteAsync($": {text}\n\n", ct);

    private Task WriteAsync(RegisterEvent e, bool isComplete, CancellationToken ct)
    {
        // A reset replaces the client's state, so the client must not resume after an older id. An empty id deletes it.
        var id = isComplete ? string.Create(CultureInfo.InvariantCulture, $"id: {e.Revision}\n") : clientHasId && !e.HasMore ? "id:\n" : "";
        // Inside a transaction, the client keeps its id, so that it gets the whole transaction again after an interruption.
        clientHasId = e.HasMore ? clientHasId : isComplete;
        var name = e.Kind switch
        {
            RegisterEventKind.Put => RegisterWatch.Put,
            RegisterEventKind.Delete => RegisterWatch.Delete,
            _ => RegisterWatch.Reset,
        };
        var document = new RegisterDocument(e.Key, e.Version, e.Value)
        {
            Revision = e.HasMore ? e.Version : isPrefix && e.Kind == RegisterEventKind.Reset ? e.Revision : null,
            More = e.HasMore,
        };
        return e.Value is { Length: > PieceBytes } large
            ? WriteInPiecesAsync(Format(id, name, document with { Value = ReadOnlyMemory<byte>.Empty }), large, ct)
            : WriteAsync(Format(id, name, document), ct);
    }

    private static string Format(string id, string name, RegisterDocument document) =>
        $"{id}event: {name}\ndata: {JsonSerializer.Serialize(document, Json.Http.RegisterDocument)}\n\n";

    /// <param name="frame">The whole event, but with an empty value.</param>
    private async Task WriteInPiecesAsync(string frame, ReadOnlyMemory<byte> value, CancellationToken ct)
    {
        // The key comes before the value, and no text follows it.
        var valueAt = frame.LastIndexOf(ValueBegins, StringComparison.Ordinal) + ValueBegins.Length;
        await WriteAsync(frame[..valueAt], ct);
        for (var at = 0; at < value.Length; at += PieceBytes)
            await WriteAsync(Convert.ToBase64String(value.Slice(at, Math.Min(PieceBytes, value.Length - at)).Span), ct);
        await WriteAsync(frame[valueAt..], ct);
    }

    // Not async, because the text would then stay in memory while the client is slow.
    private Task WriteAsync(string text, CancellationToken ct) => response.Body.WriteAsync(Encoding.UTF8.GetBytes(text), ct).AsTask();
}
