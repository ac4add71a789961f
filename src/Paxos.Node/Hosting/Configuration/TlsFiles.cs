using System.Text;

namespace Paxos.Node.Hosting;

/// <summary>The files for TLS that a command names in its options.</summary>
/// <param name="Certificate">A certificate and its private key. Null: the command has none.</param>
/// <param name="Authority">The certificates of the authorities to trust. Null: those of the operating system.</param>
internal sealed record TlsFiles(string? Certificate, string? Authority)
{
    public static readonly TlsFiles None = new(null, null);

    /// <summary>Returns the settings for an actor system. Without files, there are none.</summary>
    public string ToHocon()
    {
        var hocon = new StringBuilder();
        if (Certificate is not null)
        {
            NodeConfiguration.Set(hocon, "akka.remote.dot-netty.tcp.enable-ssl", "on");
            NodeConfiguration.Set(hocon, "akka.remote.dot-netty.tcp.ssl.certificate.path", Certificate);
        }
        if (Authority is not null)
            NodeConfiguration.Set(hocon, "paxos.tls.authority", Authority);
        return hocon.ToString();
    }
}
