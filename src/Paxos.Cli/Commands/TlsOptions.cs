using System.CommandLine;

namespace Paxos.Cli.Commands;

/// <summary>The options that name the certificates for TLS.</summary>
internal sealed class TlsOptions(bool hasVariables = false)
{
    private readonly PathOption certificate = new("--certificate")
    {
        Description = "Use TLS with this certificate and private key: a file from 'paxos certificates', or a directory such as a Kubernetes secret"
            + (hasVariables ? $" [default: {ClientVariables.Certificate}]" : ""),
        HelpName = "FILE",
    };

    private readonly PathOption authority = new("--authority")
    {
        Description = "Certificate of the authority that signs all certificates"
            + (hasVariables ? $" [default: {ClientVariables.Authority}, or the authorities of this machine]" : ". TLS needs it"),
        HelpName = "FILE",
    };

    public IReadOnlyList<Option> All => [certificate, authority];

    /// <summary>The options, and the variables that stand in for them.</summary>
    public (Option Option, string Variable)[] Variables =>
        [(certificate, ClientVariables.Certificate), (authority, ClientVariables.Authority)];

    public TlsFiles Read(ParseResult parsed, ClientVariables? variables = null) => new(
        Checked(parsed, certificate, variables?[ClientVariables.Certificate]), Checked(parsed, authority, variables?[ClientVariables.Authority]));

    private static string? Checked(ParseResult parsed, PathOption option, (string Name, string Value)? variable)
    {
        var (source, file) = (option.Name, parsed.GetValue(option));
        if (file is null && variable is var (name, value))
            (source, file) = (name, Paths.Resolve(value, Terminal.Of(parsed).Doubt));
        return file is null || Path.Exists(file) ? file : throw new UsageException($"{source}: there is no file '{file}'.");
    }
}
