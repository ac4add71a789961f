using System.Text.Json;

namespace Paxos.Node.Tests.Http;

/// <summary>RFC 9110, section 13, and the headers of reads.</summary>
public sealed class PreconditionTests : RegisterServer
{
    // The register has version 1, or is absent.
    [Theory]
    [InlineData("*", null, 200, 200, 204, 412, 412)]
    [InlineData("\"1\"", null, 200, 200, 204, 412, 412)]
    [InlineData("\"9\", \"1\"", null, 200, 200, 204, 412, 412)]
    [InlineData("\"8\", \"9\"", null, 412, 412, 412, 412, 412)]
    [InlineData("W/\"1\"", null, 412, 412, 412, 412, 412)]
    [InlineData("\"0\"", null, 412, 412, 412, 412, 412)]
    [InlineData("\"-1\"", null, 412, 412, 412, 412, 412)]
    [InlineData(null, "*", 304, 412, 412, 201, 404)]
    [InlineData(null, "\"1\"", 304, 412, 412, 201, 404)]
    [InlineData(null, "\"9\", W/\"1\"", 304, 412, 412, 201, 404)]
    [InlineData(null, "\"8\", \"9\"", 200, 200, 204, 201, 404)]
    [InlineData("*", "*", 304, 412, 412, 412, 412)]
    [InlineData("*", "\"9\"", 200, 200, 204, 412, 412)]
    [InlineData("*", "\"1\"", 304, 412, 412, 412, 412)]
    [InlineData("\"1\", \"2\"", "\"2\"", 200, 200, 204, 412, 412)]
    [InlineData("\"9\"", "\"1\"", 412, 412, 412, 412, 412)]
    public async Task Each_method_evaluates_both_headers(string? match, string? noneMatch, int read, int put, int delete, int putAbsent, int deleteAbsent)
    {
        await Registers.WriteAsync("k", "v"u8.ToArray());

        Assert.Equal(read, await SendAsync("GET", "k", match, noneMatch));
        Assert.Equal(read, await SendAsync("HEAD", "k", match, noneMatch));
        Assert.Equal(404, await SendAsync("GET", "absent", match, noneMatch));
        Assert.Equal(put, await SendAsync("PUT", "k", match, noneMatch));
        // The tags follow the register to its current version.
        var current = VersionTag.Of((await Registers.ReadAsync("k"))!.Version);
        string? Current(string? tags) => tags?.Replace("\"2\"", "\"7\"", StringComparison.Ordinal).Replace("\"1\"", current, StringComparison.Ordinal);
        Assert.Equal(delete, await SendAsync("DELETE", "k", Current(match), Current(noneMatch)));
        Assert.Equal(deleteAbsent, await SendAsync("DELETE", "absent", match, noneMatch));
        Assert.Equal(putAbsent, await SendAsync("PUT", "absent", match, noneMatch));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("\"1\", \"9\"")]
    public async Task A_conditional_write_is_one_command_so_its_retry_gets_the_first_result(string match)
    {
        await Registers.WriteAsync("k", "v"u8.ToArray());

        Assert.Equal(200, await SendAsync("PUT", "k", match, null, "once"));
        await Registers.DeleteAsync("k");
        Assert.Equal(200, await SendAsync("PUT", "k", match, null, "once"));

        Assert.Empty(Registers.Reads);
        Assert.Null(await Registers.ReadAsync("k"));
    }

    [Fact]
    public async Task A_read_reports_the_remaining_ttl_in_whole_seconds_also_with_304()
    {
        await Registers.WriteAsync("lease", "v"u8.ToArray(), ttl: TimeSpan.FromSeconds(9.2));
        await Registers.WriteAsync("permanent", "v"u8.ToArray());

        using var permanent = await Http.GetAsync("/v1/registers/permanent");
        using var read = await Http.GetAsync("/v1/registers/lease");
        var items = (await Http.GetFromJsonAsync<JsonElement>("/v1/registers")).GetProperty("items");
        Http.DefaultRequestHeaders.Add("If-None-Match", "*");
        using var known = await Http.GetAsync("/v1/registers/lease");

        Assert.False(permanent.Headers.Contains(RegisterRoutes.TtlHeader));
        Assert.Equal(["10"], read.Headers.GetValues(RegisterRoutes.TtlHeader));
        Assert.Equal((304, "10"), ((int)known.StatusCode, known.Headers.GetValues(RegisterRoutes.TtlHeader).Single()));
        Assert.Equal(10, items[0].GetProperty("ttl").GetInt32());
        Assert.False(items[1].TryGetProperty("ttl", out _));
    }

    [Theory]
    [InlineData("/v1/registers", false)]
    [InlineData("/v1/registers/absent", false)]
    [InlineData("/v1/status", false)]
    [InlineData("/nothing", false)]
    [InlineData("/v1/registers?watch=true", true)]
    [InlineData("/v1/registers/k?watch=true", true)]
    public async Task A_proxy_may_cache_no_answer_and_buffer_no_stream(string target, bool isStream)
    {
        using var response = await Http.GetAsync(target, HttpCompletionOption.ResponseHeadersRead);

        Assert.True(response.Headers.CacheControl?.NoStore);
        Assert.Equal(isStream, response.Headers.Contains("X-Accel-Buffering"));
    }

    private async Task<int> SendAsync(string method, string key, string? match, string? noneMatch, string? idempotencyKey = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"/v1/registers/{key}");
        foreach (var (name, value) in
            new[] { ("If-Match", match), ("If-None-Match", noneMatch), (RepeatHeaders.IdempotencyKey, idempotencyKey) })
        {
            if (value is not null)
                request.Headers.TryAddWithoutValidation(name, value);
        }
        using var response = await Http.SendAsync(request);
        return (int)response.StatusCode;
    }
}
