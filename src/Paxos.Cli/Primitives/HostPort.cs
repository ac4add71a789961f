using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Paxos.Actors.Settings;

namespace Paxos.Cli.Primitives;

internal readonly record struct HostPort(string Host, int Port)
{
    public const int UsualNodePort = 4053;
    public const int UsualHttpPort = 8080;

    /// <summary>Splits a list at commas, semicolons and white space. Quotes and JSON's brackets around it do not count.</summary>
    public static string[] Split(string list) =>
        (list.Trim() is ['[', '"', .., ']'] ? list.Trim()[1..^1] : list).Split([',', ';', ' ', '\t', '\r', '\n', '"', '\''], StringSplitOptions.RemoveEmptyEntries);

    /// <param name="source">The option or setting that contains the text, for the error message.</param>
    /// <param name="usualPort">The port of the examples in the error message.</param>
    public static HostPort Parse(string text, string source, int usualPort = UsualNodePort)
    {
        text = text.Trim().Trim('"', '\'');
        if (text.Contains("://", StringComparison.Ordinal))
            throw new UsageException($"{source}: '{text}': leave out what is before the address, like 127.0.0.1:{usualPort}.");
        var colon = text.LastIndexOf(':');
        if (colon == 0)
            throw new UsageException($"{source}: '{text}' has no host. Write 127.0.0.1{text} for this machine only, or 0.0.0.0{text} for all its addresses.");
        if (text.IndexOfAny([',', ';']) >= 0)
            throw new UsageException($"{source}: '{text}' is a list, but only one HOST:PORT belongs here.");
        if (colon < 0)
        {
            var example = Uri.CheckHostName(text) == UriHostNameType.Unknown || text.All(char.IsAsciiDigit) ? "127.0.0.1" : text;
            throw new UsageException($"{source}: '{text}' is no HOST:PORT: write it like {example}:{usualPort}.");
        }
        var host = text[..colon];
        if (host is ['[', .. var address, ']'])
            host = address;
        else if (host.Contains(':'))
            throw new UsageException($"{source}: '{text}': put an IPv6 address in brackets, like [::1]:{usualPort}.");
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown)
            throw new UsageException($"{source}: '{text}': '{host}' is neither a host name nor an address.");
        if (!int.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port is < 1 or > 65535)
            throw new UsageException($"{source}: '{text}': '{text[(colon + 1)..]}' is no port: it takes 1 to 65535.");
        return new HostPort(host, port);
    }

    /// <summary>A node can listen on 0.0.0.0 and [::], but nobody can connect to them.</summary>
    public bool IsWildcard => IPAddress.TryParse(Host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    /// <summary>
    /// The address to listen on, so that other machines can connect. Debian's /etc/hosts maps a machine's own name to 127.0.1.1, which
    /// others cannot reach. A node with such a name listens on all addresses.
    /// </summary>
    public HostPort ToListen(Func<string, IPAddress[]>? lookUp = null)
    {
        if (Host.Split('.')[0] == "localhost" || !OpenPort.IsMachineName(Host))
            return this;
        try
        {
            return (lookUp ?? Dns.GetHostAddresses)(Host).Any(IPAddress.IsLoopback) ? this with { Host = IPAddress.Any.ToString() } : this;
        }
        catch (SocketException)
        {
            // The attempt to listen on the host name reports that it is unknown.
            return this;
        }
    }

    public override string ToString() => (Host.Contains(':') ? $"[{Host}]:" : Host + ":") + Port.ToString(CultureInfo.InvariantCulture);
}
