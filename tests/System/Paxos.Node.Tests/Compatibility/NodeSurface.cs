using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// Starts a node with all features, and lists its routes, its metrics and the variables of the commands that use it.
/// tests/System/Compatibility/record.sh also compiles this file with earlier releases.
/// </summary>
internal static partial class NodeSurface
{
    // Writes come first, so that a read finds something. Then 404 means that there is no such route.
    private static readonly string[] Methods = ["POST", "PUT", "GET", "HEAD", "DELETE"];

    /// <param name="paths">The paths to try.</param>
    /// <param name="hasServices">False for a release without users, locks and ZooKeeper.</param>
    public static async Task<List<string>> ListAsync(string scratch, IEnumerable<string> paths, bool hasServices = true)
    {
        var ports = FreePorts.Take(3);
        var endpoint = $"{(hasServices ? "https" : "http")}://127.0.0.1:{ports[1]}";
        if (hasServices)
            Assert.Equal(0, (await ProgramSurface.RunAsync(["certificates", scratch, "a=127.0.0.1", "admin"])).ExitCode);
        string[] services = ["--users", "--zookeeper", $"127.0.0.1:{ports[2]}", "--authority", Pem("authority"), "--certificate", Pem("a")];
        await using var node = new NodeProcess(NodeProcess.Built, [
            "node", "--id", "a", "--data", Path.Combine(scratch, "data"), "--members", $"a=127.0.0.1:{ports[0]}", "--bootstrap",
            "--http", hasServices ? endpoint : $"127.0.0.1:{ports[1]}", .. hasServices ? services : []],
            environment: ["PAXOS__OPERATION_TIMEOUT=2m"]);
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = hasServices ? AsAdmin() : new() }) { BaseAddress = new Uri(endpoint) };
        await Eventually.HoldsAsync(() => IsReadyAsync(http), () => $"The node is not ready:\n{node.Printed}");

        // The node measures durations from the first scrape on.
        await ScrapeAsync(http);
        var lines = await RoutesAsync(http, paths);
        lines.AddRange(await MetricsAsync(http));
        if (!hasServices)
            return lines;

        lines.AddRange(Link().Matches(await TextAsync(http, "/commands")).Select(link => $"ZooKeeper admin command {link.Groups[1]}"));
        string[] client = ["--endpoints", endpoint, "--authority", Pem("authority")];
        const string Token = "ann.sample";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Token)));
        (await http.PutAsync("/v1/users/ann", new StringContent($$"""{"tokenHash": "{{hash}}", "read": ["a"]}"""))).EnsureSuccessStatusCode();
        if ((await AnsweredAsync(["get", "--prefix", "a", .. client], $"PAXOS_TOKEN={Token}")).ExitCode == 0)
            lines.Add("variable PAXOS_TOKEN");
        var (_, environment) = await AnsweredAsync(["lock", "sample", "--timeout", "600", "--certificate", Pem("admin"), .. client, "--", "env"]);
        lines.AddRange(LockVariable().Matches(environment).Select(variable => $"variable {variable}"));
        return lines;

        string Pem(string name) => Path.Combine(scratch, $"{name}.pem");

        SslClientAuthenticationOptions AsAdmin() => new()
        {
            ClientCertificates = [X509Certificate2.CreateFromPemFile(Pem("admin"))],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(Pem("authority")) },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
    }

    private static async Task<List<string>> RoutesAsync(HttpClient http, IEnumerable<string> paths)
    {
        List<string> lines = [];
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(http, "GET", "/v1/no-such-route"));
        foreach (var path in paths)
        {
            foreach (var method in Methods)
            {
                var status = await SendAsync(http, method, path);
                if (status is HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed)
                    continue;
                // Any other status would not show that the request has reached a route. An intact node refuses a last copy with 503.
                var isRouted = path == "/v1/last-copy" ? (int)status is 503 : (int)status is (>= 200 and < 300) or 400 or 409;
                Assert.True(isRouted, $"{method} {path} was answered with {status}.");
                lines.Add($"route {method} {path}");
            }
        }
        return lines;
    }

    private static async Task<List<string>> MetricsAsync(HttpClient http)
    {
        // The exporter caches its answer. An answer that differs from this one has all earlier writes.
        await SendAsync(http, "PUT", "/v1/registers/measured");
        var cached = await ScrapeAsync(http);
        var scrape = cached;
        await Eventually.HoldsAsync(
            async () => await SendAsync(http, "PUT", "/v1/registers/measured") == HttpStatusCode.OK && (scrape = await ScrapeAsync(http)) != cached,
            () => $"The metrics do not change:\n{scrape}");

        List<string> lines = [.. MetricType().Matches(scrape).Select(type => $"metric {type.Groups[1]} is a {type.Groups[2]}")];
        foreach (Match series in Series().Matches(scrape))
            lines.AddRange(Label().Matches(series.Groups[2].Value).Select(label => $"metric {series.Groups[1]} has the label {label.Groups[1]}"));
        if (scrape.Contains("# TYPE dotnet_", StringComparison.Ordinal))
            lines.Add("metric dotnet_*");
        return lines;
    }

    private static async Task<HttpStatusCode> SendAsync(HttpClient http, string method, string path)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        // A valid register, decision and user. The other routes refuse it with 400 or 409.
        if (method is "POST" or "PUT")
            request.Content = new StringContent("""{"read": ["a"]}""", null, "application/json");
        using var response = await http.SendAsync(request);
        return response.StatusCode;
    }

    private static async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            return await SendAsync(http, "GET", "/health/ready") == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static Task<string> ScrapeAsync(HttpClient http) => TextAsync(http, "/metrics");

    private static async Task<string> TextAsync(HttpClient http, string path)
    {
        using var response = await http.GetAsync(path);
        Assert.True(response.IsSuccessStatusCode, $"GET {path} was answered with {response.StatusCode}.");
        return await response.Content.ReadAsStringAsync();
    }

    // Waits for the node's verdict, which is exit code 0 or 1. On a busy machine, a command may give up before the node has answered.
    private static async Task<(int ExitCode, string Printed)> AnsweredAsync(string[] arguments, params string[] environment)
    {
        (int ExitCode, string Printed) run = default;
        await Eventually.HoldsAsync(
            async () => (run = await ProgramSurface.RunAsync(arguments, environment)).ExitCode is 0 or 1,
            () => $"paxos {string.Join(' ', arguments)} exited with {run.ExitCode}:\n{run.Printed}");
        return run;
    }

    [GeneratedRegex(@"^# TYPE (paxos_\w+) (\w+)", RegexOptions.Multiline)]
    private static partial Regex MetricType();

    [GeneratedRegex(@"^(paxos_\w+)\{(.*)\} ", RegexOptions.Multiline)]
    private static partial Regex Series();

    // The labels otel_* belong to the exporter.
    [GeneratedRegex("\\b(?!otel_)(\\w+)=\"[^\"]*\"")]
    private static partial Regex Label();

    [GeneratedRegex("href=\"/commands/(\\w+)\"")]
    private static partial Regex Link();

    [GeneratedRegex(@"^PAXOS_LOCK_\w+", RegexOptions.Multiline)]
    private static partial Regex LockVariable();
}
