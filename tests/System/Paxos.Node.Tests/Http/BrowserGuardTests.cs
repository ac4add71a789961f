using System.Net;
using System.Text.Json;
using Paxos.Node.Hosting;
using Paxos.Node.Http;

namespace Paxos.Node.Tests.Http;

public sealed class BrowserGuardTests : IAsyncLifetime, IDisposable
{
    private readonly StandInDecisions decisions = new() { HasLeader = true };
    private readonly StandInRegisters registers = new();
    private readonly HttpClient http = new();
    private HttpServer server = null!;
    private int port;

    public async Task InitializeAsync()
    {
        server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), decisions, registers, _ => { })
        {
            Members = new MemberHttpTests.StandInMembers(),
            Hosts = ["node-a", "*.example.com"],
        });
        http.BaseAddress = new Uri(server.Url);
        port = http.BaseAddress.Port;
    }

    public Task DisposeAsync() => server.DisposeAsync().AsTask();

    public void Dispose() => http.Dispose();

    [Theory]
    [InlineData("POST", "/v1/decisions/color")]
    [InlineData("PUT", "/v1/registers/color")]
    [InlineData("DELETE", "/v1/registers/color")]
    [InlineData("GET", "/v1/registers/color")]
    [InlineData("GET", "/v1/registers?prefix=&watch=true")]
    [InlineData("POST", "/v1/members")]
    [InlineData("POST", "/v1/leader")]
    [InlineData("OPTIONS", "/v1/leader")]
    [InlineData("GET", "/v1/status")]
    [InlineData("GET", "/health/live")]
    [InlineData("GET", "/health/ready")]
    [InlineData("GET", "/metrics")]
    [InlineData("GET", "/")]
    public async Task Another_site_s_page_and_a_host_name_of_its_own_are_refused_on_every_path(string method, string path)
    {
        await ExpectAsync(403, "foreign-origin", "Only web pages from http://127.0.0.1:", method, path, ("Origin", "http://evil.example"));
        await ExpectAsync(421, "unknown-host", "add the name to paxos.http-hosts", method, path, ("Host", $"evil.example:{port}"));

        Assert.Empty(decisions.Values);
        Assert.Empty(registers.Writes);
        Assert.Equal(0, registers.Watchers);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("10.1.2.3")]
    [InlineData("[::1]")]
    [InlineData("localhost")]
    [InlineData("Node-A")]
    [InlineData("paxos.example.com")]
    public async Task A_node_is_asked_by_address_by_localhost_and_by_its_names(string host)
    {
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("GET", ("Host", $"{host}:{port}")));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("GET", ("Host", host)));
    }

    [Theory]
    [InlineData("node-a.evil.example")]
    [InlineData("example.com")]
    [InlineData("127.0.0.1.evil.example")]
    [InlineData("localhost.evil.example")]
    public async Task A_name_that_only_looks_like_one_of_the_node_s_is_refused(string host) =>
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await StatusAsync("GET", ("Host", host)));

    [Theory]
    [InlineData("http://node-a:8080", true)]
    [InlineData("https://node-a:8080", true)]
    [InlineData("http://node-a", false)]
    [InlineData("http://node-a:8081", false)]
    [InlineData("http://localhost:8082", false)]
    [InlineData("http://node-a:8080.evil.example", false)]
    [InlineData("null", false)]
    public async Task A_page_may_ask_the_host_and_port_that_it_comes_from(string origin, bool isAllowed) =>
        Assert.Equal(isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, await StatusAsync("POST", ("Host", "node-a:8080"), ("Origin", origin)));

    [Theory]
    [InlineData("GET", "cross-site", "script", false)]
    [InlineData("GET", "same-site", "image", false)]
    [InlineData("GET", "cross-site", "iframe", false)]
    [InlineData("POST", "cross-site", "document", false)]
    [InlineData("GET", "cross-site", "document", true)]
    [InlineData("GET", "same-origin", "empty", true)]
    [InlineData("GET", "none", "document", true)]
    public async Task A_request_without_an_origin_is_judged_by_what_the_browser_says_of_the_site(string method, string site, string use, bool isAllowed) =>
        Assert.Equal(isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, await StatusAsync(method, ("Sec-Fetch-Site", site), ("Sec-Fetch-Dest", use)));

    [Theory]
    [InlineData("http://127.0.0.1:8080", true)]
    [InlineData("http://localhost:8080", true)]
    [InlineData("https://127.0.0.1:8080", false)]
    [InlineData("http://127.0.0.1:8081", false)]
    [InlineData("http://127.0.0.1:8080.evil.example", false)]
    [InlineData("http://evil.example:8080", false)]
    public async Task The_page_of_another_member_may_use_this_node(string origin, bool isAllowed)
    {
        using var question = await SendAsync("OPTIONS", "/v1/registers/color", [("Origin", origin), ("Sec-Fetch-Site", "same-site"), ("Access-Control-Request-Method", "PUT")]);
        using var write = await SendAsync("PUT", "/v1/registers/color", [("Origin", origin), ("Sec-Fetch-Site", "same-site")]);

        Assert.Equal(isAllowed ? HttpStatusCode.NoContent : HttpStatusCode.Forbidden, question.StatusCode);
        Assert.Equal(isAllowed ? 1 : 0, registers.Writes.Count);
        foreach (var response in (HttpResponseMessage[])[question, write])
        {
            Assert.Equal(isAllowed, response.Headers.TryGetValues("Access-Control-Allow-Origin", out var allowed));
            Assert.Equal(isAllowed ? [origin] : [], allowed ?? []);
        }
    }

    [Fact]
    public async Task A_value_is_never_run_as_a_script()
    {
        using var response = await http.GetAsync("/v1/status");

        Assert.Equal(["nosniff"], response.Headers.GetValues("X-Content-Type-Options"));
    }

    [Fact]
    public async Task A_started_node_knows_the_names_in_its_addresses_the_machine_s_and_those_in_its_file()
    {
        var ports = FreePorts.Take(2);
        using var data = new TemporaryDirectory();
        var file = data["node.conf"];
        await File.WriteAllTextAsync(file, $$"""
            paxos {
              node = "a"
              data-dir = "{{HoconPath.Of(data.Path)}}/a"
              http-address = "http://announced:{{ports[1]}}"
              http-hosts = ["listed.example.com"]
              members.a.address = "localhost:{{ports[0]}}"
            }
            """);
        var configuration = NodeConfiguration.Compose(new NodeOptions { ConfigFile = file, Http = $"127.0.0.1:{ports[1]}", Bootstrap = true });
        await using (await RunningNode.StartAsync(configuration))
        {
            foreach (var host in (string[])["announced", "listed.example.com", Environment.MachineName, Dns.GetHostName()])
                Assert.Equal(HttpStatusCode.OK, await StatusAsync("GET", $"http://127.0.0.1:{ports[1]}/v1/status", ("Host", host)));
            Assert.Equal(HttpStatusCode.MisdirectedRequest, await StatusAsync("GET", $"http://127.0.0.1:{ports[1]}/v1/status", ("Host", "evil.example")));
        }
    }

    private Task<HttpStatusCode> StatusAsync(string method, params (string Name, string Value)[] headers) =>
        StatusAsync(method, method == "GET" ? "/v1/status" : "/v1/decisions/color", headers);

    private async Task<HttpStatusCode> StatusAsync(string method, string target, params (string Name, string Value)[] headers)
    {
        using var response = await SendAsync(method, target, headers);
        return response.StatusCode;
    }

    private async Task ExpectAsync(int status, string type, string says, string method, string path, params (string Name, string Value)[] headers)
    {
        using var response = await SendAsync(method, path, headers);
        Assert.Equal((status, "application/problem+json"), ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        var problem = JsonElement.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal((status, $"urn:paxos:problem:{type}"), (problem.GetProperty("status").GetInt32(), problem.GetProperty("type").GetString()));
        Assert.Contains(says, problem.GetProperty("detail").GetString());
    }

    private async Task<HttpResponseMessage> SendAsync(string method, string target, (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        // A page may send this content type without a preflight request.
        if (method != "GET")
            request.Content = new StringContent("blue");
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
