using System.CommandLine;

namespace Paxos.Node.Commands;

/// <summary>The options of all commands that ask a cluster.</summary>
internal sealed class ClientOptions
{
    private const string Default = "http://127.0.0.1:8080,http://127.0.0.1:8081,http://127.0.0.1:8082";
    private const string TokenVariable = "PAXOS_TOKEN";

    private readonly Option<string> endpoints = new("--endpoints")
    {
        Description = "HTTP addresses of the nodes, tried in this order",
        HelpName = "http://HOST:PORT,...",
        DefaultValueFactory = _ => Default,
    };

    private readonly TlsOptions tls = new();

    // The token itself is no option, because other users of the machine can see the arguments of a process.
    private readonly Option<string> tokenFile = new("--token-file")
    {
        Description = $"File with your token, from 'paxos users add' [default: the environment variable {TokenVariable}]",
        HelpName = "FILE",
    };

    public IReadOnlyList<Option> All => [endpoints, .. tls.All, tokenFile];

    /// <param name="name">The name of the command, for messages.</param>
    /// <exception cref="UsageException">An option is wrong.</exception>
    public ClientRun Read(string name, ParseResult parsed, bool json)
    {
        var (addresses, token) = (Parse(parsed.GetRequiredValue(endpoints)), Token(parsed.GetValue(tokenFile)));
        if (token is not null && addresses.Find(address => address.Scheme == Uri.UriSchemeHttp && !address.IsLoopback) is { } open)
            throw new UsageException($"--endpoints: {open} would get the token without encryption. Use https://.");
        var console = parsed.InvocationConfiguration;
        return new ClientRun(name, addresses, json, tls.Read(parsed), token, console.Output, console.Error);
    }

    private static string? Token(string? file)
    {
        try
        {
            var token = (file is null ? Environment.GetEnvironmentVariable(TokenVariable) : File.ReadAllText(file))?.Trim();
            if (file is null && string.IsNullOrEmpty(token))
                return null;
            // The message must not contain the token.
            return token!.Length > 0 && token.All(character => character is > ' ' and < '\x7F')
                ? token
                : throw new UsageException($"{file ?? TokenVariable}: this is no token. 'paxos users add' prints one.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"--token-file: {e.Message}");
        }
    }

    private static List<Uri> Parse(string endpoints)
    {
        var parsed = new List<Uri>();
        foreach (var text in endpoints.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (!Uri.TryCreate(text, UriKind.Absolute, out var uri)
                || (uri.Scheme != Uri.UriSchemeHttp && uri.Scheme != Uri.UriSchemeHttps)
                || uri.PathAndQuery != "/")
            {
                throw new UsageException($"--endpoints: '{text}' is no http://HOST:PORT or https://HOST:PORT.");
            }
            parsed.Add(uri);
        }
        if (parsed.Count == 0)
            throw new UsageException("--endpoints: it names no endpoint. Write http://HOST:PORT, or several of them with commas between.");
        return parsed;
    }
}
