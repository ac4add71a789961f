namespace Paxos.Hosting;

/// <summary>How a node or a client finds the addresses of the nodes. If a property is null, the app's HOCON or else the default applies.</summary>
public sealed class PaxosDiscoveryOptions
{
    /// <summary><c>dns</c>, <c>config</c>, or another method of Akka.Discovery that the app has installed, such as <c>kubernetes-api</c>.</summary>
    public string? Method { get; set; }

    /// <summary>The name that the method looks up. For <c>dns</c>, it is a host name with the addresses of all nodes.</summary>
    public string? ServiceName { get; set; }

    /// <summary>The name of the port of remoting, for methods that know several ports of a node.</summary>
    public string? PortName { get; set; }

    /// <summary>The port of remoting. It overrides the ports that the method gives. <c>dns</c> needs it.</summary>
    public int? Port { get; set; }

    internal object ToSettings() => Hocon.Settings(("method", Method), ("service-name", ServiceName), ("port-name", PortName), ("port", Port));
}
