using System.Globalization;
using System.Net.ServerSentEvents;
using System.Text.Json;
using Paxos.Actors.Registers;

namespace Paxos.Bench.Growth.Apis;

/// <summary>Calls the routes of <c>paxos node</c>.</summary>
internal sealed class HttpApi(HttpClient http) : IPageApi, ISessionApi, IDecisionApi
{
    public Task PutAsync(string key) => SendAsync(HttpMethod.Put, $"registers/{key}", "0");

    public Task PutAsync(string key, RegisterOptions options)
    {
        (string Name, object? Value)[] all =
            [("session", options.Session), ("ttl", options.Ttl?.TotalSeconds), ("fence", options.FencingToken)];
        var query = string.Join('&', all.Where(option => option.Value is not null).Select(option => $"{option.Name}={option.Value}"));
        return SendAsync(HttpMethod.Put, $"registers/{key}?{query}", "0", ("Idempotency-Key", options.IdempotencyKey));
    }

    public Task<int> GetAsync(string key) => http.GetFromJsonAsync<int>($"registers/{key}");

    public async Task IncrementAsync(string key)
    {
        using var old = await http.GetAsync($"registers/{key}");
        var next = int.Parse(await old.EnsureSuccessStatusCode().Content.ReadAsStringAsync(), CultureInfo.InvariantCulture) + 1;
        await SendAsync(HttpMethod.Put, $"registers/{key}", $"{next}", ("If-Match", old.Headers.ETag!.Tag));
    }

    public Task TransactAsync(IEnumerable<string> keys) => SendAsync(HttpMethod.Post, "transactions", $$"""
        {"then": [{{string.Join(',', keys.Select(key => $$"""{"op": "put", "key": "{{key}}", "text": "0"}"""))}}]}
        """);

    public async Task<long> DeletePrefixAsync(string prefix) =>
        (await JsonAsync(HttpMethod.Delete, $"registers?prefix={prefix}")).GetProperty("deleted").GetInt64();

    public Feed Watch(string key, bool isPrefix, ulong? after) => new(async (add, ct) =>
    {
        var path = isPrefix ? $"registers?prefix={key}&watch=true" : $"registers/{key}?watch=true";
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        if (after is not null)
            request.Headers.Add("Last-Event-ID", $"{after}");
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        var stream = await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(ct);
        await foreach (var item in SseParser.Create(stream).EnumerateAsync(ct))
            add(item.EventType == "reset");
    });

    public async Task<(int Count, string? Next)> PageAsync(Listing listing, string? after, int limit)
    {
        var path = $"{listing}?limit={limit}".ToLowerInvariant();
        var page = await JsonAsync(HttpMethod.Get, after is null ? path : $"{path}&after={after}");
        return (page.GetProperty("items").GetArrayLength(), page.TryGetProperty("next", out var next) ? next.GetString() : null);
    }

    public async Task<(ulong Id, EndAsync Close)> OpenSessionAsync()
    {
        var session = await JsonAsync(HttpMethod.Post, $"sessions?timeout={MethodApi.Lasting.Timeout.TotalSeconds}");
        var id = session.GetProperty("id").GetUInt64();
        return (id, () => SendAsync(HttpMethod.Delete, $"sessions/{id}"));
    }

    public Task<string> DecideAsync(string name, string value) => SendAsync(HttpMethod.Post, $"decisions/{name}", value);

    public async Task<string?> ReadDecisionAsync(string name) => await SendAsync(HttpMethod.Get, $"decisions/{name}");

    public Task<string> WaitForDecisionAsync(string name) => SendAsync(HttpMethod.Get, $"decisions/{name}?wait=1h");

    private async Task<JsonElement> JsonAsync(HttpMethod method, string path) => JsonElement.Parse(await SendAsync(method, path));

    private async Task<string> SendAsync(HttpMethod method, string path, string? body = null, (string Name, string? Value) header = default)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : new StringContent(body) };
        if (header is ({ } name, { } value))
            request.Headers.Add(name, value);
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new InvalidOperationException($"{method} {path} got {text}");
    }
}
