using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Paxos.Remoting.Security;

/// <summary>
/// On Linux, .NET reads the user's certificate stores for each chain, and throws if the user has no home directory, as in a container.
/// </summary>
internal static class UserStores
{
    private const string Home = "HOME";

    private static readonly Lock Gate = new();

    /// <summary>Gives such a user empty stores. .NET remembers their path, so the environment stays as it is.</summary>
    public static void Prepare()
    {
        lock (Gate)
        {
            var given = Environment.GetEnvironmentVariable(Home);
            if (!OperatingSystem.IsLinux() || !string.IsNullOrEmpty(given) || TryOpen())
                return;
            Environment.SetEnvironmentVariable(Home, "/nonexistent");
            TryOpen();
            Environment.SetEnvironmentVariable(Home, given);
        }
    }

    private static bool TryOpen()
    {
        try
        {
            using var store = new X509Store(StoreName.My, StoreLocation.CurrentUser, OpenFlags.ReadOnly);
            return true;
        }
        catch (Exception e) when (e is InvalidOperationException or CryptographicException)
        {
            return false;
        }
    }
}
