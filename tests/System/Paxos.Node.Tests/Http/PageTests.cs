using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Paxos.Node.Http;

namespace Paxos.Node.Tests.Http;

public sealed partial class PageTests : IAsyncLifetime, IDisposable
{
    private const int MaxBytes = 300_000;

    private readonly HttpClient http = new();
    private HttpServer server = null!;

    public async Task InitializeAsync()
    {
        server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), new StandInDecisions(), new StandInRegisters(), _ => { }));
        http.BaseAddress = new Uri(server.Url);
    }

    public Task DisposeAsync() => server.DisposeAsync().AsTask();

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task The_page_and_everything_that_it_loads_is_served_with_its_type_and_is_small()
    {
        var waiting = new Queue<string>(["/"]);
        var seen = new HashSet<string>(waiting);
        var bytes = 0L;
        while (waiting.TryDequeue(out var path))
        {
            using var response = await http.GetAsync(path);
            Assert.True(response.IsSuccessStatusCode, path);
            var expected = Path.GetExtension(path) switch { ".js" => "text/javascript", ".css" => "text/css", ".svg" => "image/svg+xml", _ => "text/html" };
            Assert.Equal(expected, response.Content.Headers.ContentType?.MediaType);
            var text = await response.Content.ReadAsStringAsync();
            bytes += text.Length;
            foreach (var found in References().Matches(text).Select(match => new Uri(new Uri(http.BaseAddress!, path), match.Groups[1].Value).AbsolutePath))
            {
                if (seen.Add(found))
                    waiting.Enqueue(found);
            }
        }
        Assert.Contains("/page/views/cluster.js", seen);
        Assert.InRange(bytes, 1, MaxBytes);
    }

    [Fact]
    public async Task The_browser_may_run_only_scripts_of_the_node_and_show_the_page_in_no_other_one()
    {
        using var response = await http.GetAsync("/");

        var policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
        Assert.Contains("default-src 'none'; script-src 'self';", policy);
        Assert.Contains("frame-ancestors 'none'", policy);
        Assert.DoesNotContain("unsafe", policy);
    }

    [Fact]
    public async Task An_unchanged_file_is_not_sent_again()
    {
        using var first = await http.GetAsync("/page/main.js");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/page/main.js");
        request.Headers.IfNoneMatch.Add(Assert.IsType<EntityTagHeaderValue>(first.Headers.ETag));
        using var second = await http.SendAsync(request);

        Assert.Equal(HttpStatusCode.NotModified, second.StatusCode);
        Assert.Empty(await second.Content.ReadAsByteArrayAsync());
    }

    // The links of the page, and the imports of its modules.
    [GeneratedRegex("""(?:src="|rel="(?:icon|stylesheet)" href="|from '(?=\.))([^"']+)""")]
    private static partial Regex References();
}
