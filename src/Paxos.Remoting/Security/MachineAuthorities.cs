using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Paxos.Remoting.Security;

/// <summary>
/// On Linux, .NET reads all CAs of the machine when it builds its first chain, even one that trusts none of them. That takes about half a
/// second of CPU time, which on a busy machine can outlast the timeout of a handshake.
/// </summary>
internal static class MachineAuthorities
{
    private static readonly Lazy<bool> Loaded = new(TryRead);

    /// <summary>Returns when the CAs are loaded. Only the first call does any work.</summary>
    public static void Load() => _ = OperatingSystem.IsLinux() && Loaded.Value;

    private static bool TryRead()
    {
        try
        {
            using var store = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
            foreach (var certificate in store.Certificates)
                certificate.Dispose();
            return true;
        }
        catch (CryptographicException)
        {
            // A handshake that needs the store reports this.
            return false;
        }
    }
}
