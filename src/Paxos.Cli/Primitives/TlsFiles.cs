namespace Paxos.Cli.Primitives;

/// <summary>The files for TLS that a command names in its options.</summary>
/// <param name="Certificate">A certificate and its private key. Null: the command has none.</param>
/// <param name="Authority">The certificates of the authorities to trust. Null: those of the operating system.</param>
internal sealed record TlsFiles(string? Certificate, string? Authority)
{
    public static readonly TlsFiles None = new(null, null);
}
