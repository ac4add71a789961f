using System.Security.Cryptography.X509Certificates;

namespace Paxos.Actors.Transport;

/// <summary>The text with which a message says whose certificate its sender has: client/NAME or node/ID.</summary>
internal static class CallerName
{
    private const string Client = "client/";
    private const string Node = "node/";

    public static string? ClientIn(string name) => After(Client, name);

    public static string? NodeIn(string name) => After(Node, name);

    /// <summary>Returns the name that the owner of this certificate uses. Empty: the certificate names nobody.</summary>
    public static string Of(X509Certificate2 certificate) => AllOf(certificate).LastOrDefault("");

    /// <summary>Returns all names that the owner of this certificate may use.</summary>
    public static IEnumerable<string> AllOf(X509Certificate2 certificate)
    {
        if (NodeCertificate.ClientIn(certificate) is { } client)
            yield return Client + client;
        foreach (var node in NodeCertificate.NodesIn(certificate))
            yield return Node + node;
    }

    private static string? After(string kind, string name) => name.StartsWith(kind, StringComparison.Ordinal) ? name[kind.Length..] : null;
}
