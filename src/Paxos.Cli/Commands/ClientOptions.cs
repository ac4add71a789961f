using System.CommandLine;
using Paxos.AspNetCore;
using Paxos.Protocol;

namespace Paxos.Cli.Commands;

/// <summary>The options of all commands that ask a cluster. Each has an environment variable, which the option overrides.</summary>
internal sealed class ClientOptions
{
    private const string Default = "http://127.0.0.1:8080,http://127.0.0.1:8081,http://127.0.0.1:8082";

    private readonly Option<string> endpoints = new("--endpoints")
    {
        Description = $"HTTP addresses of the nodes, tried in this order [default: {ClientVariables.Endpoints}, or {Default}]",
        HelpName = "HOST:PORT,...",
    };

    private readonly Option<string> cluster = new("--cluster")
    {
        Description = $"Use only nodes that confirm this name of their cluster [default: {ClientVariables.Cluster}, or any cluster]",
        HelpName = "NAME",
    };

    private readonly TlsOptions tls = new(hasVariables: true);

    // The token itself is no option, because other users of the machine can see the arguments of a process.
    private readonly PathOption tokenFile = new("--token-file")
    {
        Description = $"File with your token, from 'paxos users add' [default: {ClientVariables.TokenFile}, or the token in {ClientVariables.Token}]",
        HelpName = "FILE",
    };

    public IReadOnlyList<Option> All => [endpoints, cluster, .. tls.All, tokenFile];

    /// <exception cref="UsageException">An option is wrong.</exception>
    public ClientRun Read(ParseResult parsed, bool json)
    {
        var terminal = Terminal.Of(parsed);
        (Option Option, string Variable)[] pairs =
        [
            (endpoints, ClientVariables.Endpoints), (cluster, ClientVariables.Cluster), .. tls.Variables,
            (tokenFile, ClientVariables.TokenFile), (tokenFile, ClientVariables.Token),
        ];
        var overridden = pairs.Where(pair => parsed.GetResult(pair.Option) is not null).Select(pair => pair.Variable);
        var variables = new ClientVariables(terminal, [.. overridden]);
        var (files, token) = (tls.Read(parsed, variables), Token(parsed.GetValue(tokenFile), variables, terminal));
        var (source, list) = parsed.GetValue(endpoints) is { } given ? (endpoints.Name, given) : variables[ClientVariables.Endpoints] ?? (endpoints.Name, Default);
        // Credentials make sense only with HTTPS.
        var addresses = Parse(source, list, files == TlsFiles.None && token is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps, terminal);
        if (token is not null && addresses.Find(address => address.Scheme == Uri.UriSchemeHttp && !address.IsLoopback) is { } open)
            throw new UsageException($"{source}: {open} would get the token without encryption. Use https://.");
        return new ClientRun(terminal.Command, addresses, json, files, token, terminal)
        {
            Cluster = Cluster(parsed, variables),
            HasDefaultEndpoints = source == endpoints.Name && parsed.GetValue(endpoints) is null,
        };
    }

    // An empty option must not turn the check off, because it is usually a variable of the shell that is not set.
    private string? Cluster(ParseResult parsed, ClientVariables variables) =>
        (parsed.GetValue(cluster) is { } given ? (cluster.Name, given) : variables[ClientVariables.Cluster]) is not var (source, name)
            ? null
            : NodeId.IsValid(name) ? name
            : throw new UsageException($"{source}: '{name}' is no name of a cluster. Use the value of the nodes' setting paxos.cluster.");

    private string? Token(string? file, ClientVariables variables, Terminal terminal)
    {
        if (file is not null)
            return TokenIn(tokenFile.Name, file);
        var named = variables[ClientVariables.TokenFile];
        if (variables[ClientVariables.Token] is not var (name, value))
            return named is var (source, path) ? TokenIn(source, Paths.Resolve(path, terminal.Doubt)) : null;
        if (named is var (unused, _))
            terminal.Doubt($"the variable {unused} has no effect, because {name} is set. Remove one of them.");
        return Checked(name, value);
    }

    private static string TokenIn(string source, string file)
    {
        try
        {
            return Checked(file, File.ReadAllText(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException(Directory.Exists(file) ? $"{source}: '{file}' is a directory. Name a file." : $"{source}: {e.Message}");
        }
    }

    // The message must not contain the token.
    private static string Checked(string source, string text)
    {
        const string Bearer = "Bearer ";
        var token = text.Trim().Trim('"', '\'');
        token = token.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? token[Bearer.Length..] : token;
        return token.Length > 0 && token.All(character => character is > ' ' and < '\x7F')
            ? token
            : throw new UsageException($"{source}: this is no token. 'paxos users add' prints one.");
    }

    // Only the endpoint of an app has a path. Any other path is a mistake, such as /v1.
    private static (string Host, string Path) SplitPath(string text)
    {
        var slash = text.IndexOf('/', text.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme ? scheme + 3 : 0);
        return slash > 0 && text[slash..].TrimEnd('/').EndsWith(PaxosEndpoints.Prefix, StringComparison.Ordinal)
            ? (text[..slash], text[slash..])
            : (text, "");
    }

    /// <param name="scheme">For an address without one.</param>
    private static List<Uri> Parse(string source, string endpoints, string scheme, Terminal terminal)
    {
        var parsed = new List<Uri>();
        foreach (var text in HostPort.Split(endpoints))
        {
            var (host, path) = SplitPath(text);
            var url = host.Contains("://", StringComparison.Ordinal) ? host
                : $"{scheme}://{HostPort.Parse(host.TrimEnd('/'), source, HostPort.UsualHttpPort)}";
            if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || (uri.Scheme != Uri.UriSchemeHttp && uri.Scheme != Uri.UriSchemeHttps))
                throw new UsageException($"{source}: '{text}' is no http://HOST:PORT or https://HOST:PORT.");
            if (uri.PathAndQuery != "/")
                throw new UsageException($"{source}: '{text}' is no http://HOST:PORT or https://HOST:PORT. Leave out '{uri.PathAndQuery}'.");
            if (uri.UserInfo.Length > 0)
                terminal.Doubt($"{source}: the user and password before {uri.Authority} have no effect. Use --token-file instead.");
            parsed.Add(new UriBuilder(uri.Scheme, uri.Host, uri.Port, path).Uri);
        }
        if (parsed.Count == 0)
            throw new UsageException($"{source}: it names no endpoint. Write HOST:PORT, or several of them with commas between.");
        return parsed;
    }
}
