using System.Runtime.InteropServices;

namespace Paxos.Protocol.Log;

/// <summary>
/// Knows for the idempotency key of each waiting call whether another call may have used it meanwhile. That call may be at another node,
/// because an app repeats its call there if this node is silent.
/// </summary>
internal sealed class KeysInUse
{
    private readonly Dictionary<string, (int Calls, bool WasUsed)> keys = new(StringComparer.Ordinal);

    public void OnCallBegun(string key) => CollectionsMarshal.GetValueRefOrAddDefault(keys, key, out _).Calls++;

    public void OnCallEnded(string key)
    {
        if (--CollectionsMarshal.GetValueRefOrNullRef(keys, key).Calls == 0)
            keys.Remove(key);
    }

    /// <summary>The log has answered a command with this key.</summary>
    public void OnUsed(string key)
    {
        if (keys.Count > 0 && keys.TryGetValue(key, out var known))
            keys[key] = (known.Calls, WasUsed: true);
    }

    /// <summary>Slots were skipped, in which any key may have been used.</summary>
    public void OnSkipped()
    {
        foreach (var key in keys.Keys.ToList())
            OnUsed(key);
    }

    public bool WasUsed(string key) => keys[key].WasUsed;
}
