namespace Paxos.Node.Tests.Http;

/// <summary>
/// Reads server-sent events as a browser's EventSource does (HTML Living Standard, section 9.2). An event without an id keeps the last one,
/// and an empty id deletes it.
/// </summary>
internal sealed class EventSource(HttpClient http, string target) : IDisposable
{
    private HttpResponseMessage? response;
    private StreamReader? reader;

    public string LastEventId { get; set; } = "";

    public async Task OpenAsync()
    {
        Dispose();
        using var request = new HttpRequestMessage(HttpMethod.Get, target);
        request.Headers.Add("Accept", "text/event-stream");
        if (LastEventId.Length > 0)
            request.Headers.Add("Last-Event-ID", LastEventId);
        response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        response.EnsureSuccessStatusCode();
        reader = new StreamReader(await response.Content.ReadAsStreamAsync());
    }

    public async Task<(string Name, string Data)> NextAsync()
    {
        var (id, name, data) = (LastEventId, "message", "");
        while (await reader!.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(20)) is { } line)
        {
            if (line.Length == 0)
            {
                LastEventId = id;
                if (data.Length > 0)
                    return (name, data);
                continue;
            }
            var (field, value) = line.Split(':', 2) is [var before, var after] ? (before, after.StartsWith(' ') ? after[1..] : after) : (line, "");
            switch (field)
            {
                case "id":
                    id = value;
                    break;
                case "event":
                    name = value;
                    break;
                case "data":
                    data += value;
                    break;
            }
        }
        throw new EndOfStreamException("The node ended the stream.");
    }

    public void Dispose()
    {
        reader?.Dispose();
        response?.Dispose();
    }
}
