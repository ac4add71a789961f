using System.CommandLine;
using Paxos.Node.Configuration;

namespace Paxos.Node.Commands;

/// <summary>The options that name the certificates for TLS.</summary>
internal sealed class TlsOptions
{
    private readonly Option<string> certificate = new("--certificate")
    {
        Description = "Use TLS with this certificate and private key: a file from 'paxos certificates', or a directory such as a Kubernetes secret",
        HelpName = "FILE",
    };

    private readonly Option<string> authority = new("--authority")
    {
        Description = "Certificate of the authority that signs all certificates [default: the authorities of this machine]",
        HelpName = "FILE",
    };

    public IReadOnlyList<Option> All => [certificate, authority];

    public TlsFiles Read(ParseResult parsed) => new(Checked(parsed, certificate), Checked(parsed, authority));

    private static string? Checked(ParseResult parsed, Option<string> option)
    {
        var file = parsed.GetValue(option);
        return file is null || Path.Exists(file) ? file : throw new UsageException($"{option.Name}: there is no file '{file}'.");
    }
}
