namespace Paxos.Cli.Client;

/// <summary>The endpoint of a <c>paxos node</c> has no path. That of an app has the path at which the app has mapped the routes.</summary>
internal static class EndpointUris
{
    /// <param name="target">Begins with a slash.</param>
    public static Uri At(this Uri endpoint, string target) => new(endpoint, endpoint.AbsolutePath.TrimEnd('/') + target);

    public static string ToText(this Uri endpoint) => endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/');
}
