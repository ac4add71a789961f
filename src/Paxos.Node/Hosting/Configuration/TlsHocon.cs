using System.Text;

namespace Paxos.Node.Hosting;

internal static class TlsHocon
{
    /// <summary>Returns the settings for an actor system. Without files, there are none.</summary>
    public static string ToHocon(this TlsFiles files)
    {
        var hocon = new StringBuilder();
        if (files.Certificate is not null)
        {
            NodeConfiguration.Set(hocon, "akka.remote.dot-netty.tcp.enable-ssl", "on");
            NodeConfiguration.Set(hocon, "akka.remote.dot-netty.tcp.ssl.certificate.path", files.Certificate);
        }
        if (files.Authority is not null)
            NodeConfiguration.Set(hocon, "paxos.tls.authority", files.Authority);
        return hocon.ToString();
    }
}
