using System.Globalization;
using System.Text;
using System.Text.Json;
using Paxos.Actors.Registers;

namespace Paxos.AspNetCore.Http;

/// <summary>Writes server-sent events. A client resumes after the last <c>id</c> that it received.</summary>
internal sealed class RegisterEventWriter(HttpResponse response, bool isPrefix)
{
    /// <summary>
    /// A larger value is encoded and sent in pieces, so that a slow client holds no copy of it. Base64 pads no multiple of 3.
    /// </summary>
    public const int PieceBytes = 24 * 1024;

    private const string ValueBegins = "\"value\":\"";

    // The last key of a prefix's reset gets the position of the whole reset, because a client may store only the positions of events.
    private RegisterEvent? heldReset;

    public static string Comment(string text) => $": {text.ReplaceLineEndings(" ")}\n\n";

    public async Task WriteAsync(RegisterEvent e, CancellationToken ct)
    {
        var isProgress = e.Kind == RegisterEventKind.Progress;
        if (heldReset is { } reset)
            await WriteEventAsync(isProgress ? reset with { Position = e.Position } : reset, ct);
        heldReset = isPrefix && e.Kind == RegisterEventKind.Reset ? e : null;
        if (isProgress)
            await WriteProgressAsync(e, ct);
        else if (heldReset is null)
            await WriteEventAsync(e, ct);
    }

    public Task WriteCommentAsync(string text, CancellationToken ct) => WriteAsync(Comment(text), ct);

    // The id keeps the position of an idle watch inside the history.
    private Task WriteProgressAsync(RegisterEvent e, CancellationToken ct) =>
        WriteAsync(string.Create(CultureInfo.InvariantCulture, $": {RegisterWatch.Applied}{e.Revision}\n{IdOf(e.Position)}\n"), ct);

    private static string IdOf(WatchPosition position) => $"id: {position}\n";

    private Task WriteEventAsync(RegisterEvent e, CancellationToken ct)
    {
        var id = IdOf(e.Position);
        var name = e.Kind switch
        {
            RegisterEventKind.Put => RegisterWatch.Put,
            RegisterEventKind.Delete => RegisterWatch.Delete,
            _ => RegisterWatch.Reset,
        };
        var document = new RegisterDocument(e.Key, e.Version, e.Value)
        {
            Revision = WatchStep.Of(e, isPrefix).Revision,
            Position = e.Position.ToString(),
            More = e.HasMore,
        };
        return e.Value is { Length: > PieceBytes } large
            ? WriteInPiecesAsync(Format(id, name, document with { Value = ReadOnlyMemory<byte>.Empty }), large, ct)
            : WriteAsync(Format(id, name, document), ct);
    }

    // The SseParser of .NET takes an id at once. If the id came first, a watch would resume behind an event that has broken off.
    private static string Format(string id, string name, RegisterDocument document) =>
        $"event: {name}\ndata: {JsonSerializer.Serialize(document, DataJson.Http.RegisterDocument)}\n{id}\n";

    /// <param name="frame">The whole event, but with an empty value.</param>
    private async Task WriteInPiecesAsync(string frame, ReadOnlyMemory<byte> value, CancellationToken ct)
    {
        // The key comes before the value, and no text of a user follows it.
        var valueAt = frame.LastIndexOf(ValueBegins, StringComparison.Ordinal) + ValueBegins.Length;
        await WriteAsync(frame[..valueAt], ct);
        for (var at = 0; at < value.Length; at += PieceBytes)
            await WriteAsync(Convert.ToBase64String(value.Slice(at, Math.Min(PieceBytes, value.Length - at)).Span), ct);
        await WriteAsync(frame[valueAt..], ct);
    }

    // Not async, because the text would then stay in memory while the client is slow.
    private Task WriteAsync(string text, CancellationToken ct) => response.Body.WriteAsync(Encoding.UTF8.GetBytes(text), ct).AsTask();
}
