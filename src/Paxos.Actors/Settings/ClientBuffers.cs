using Paxos.Actors.Limits;

namespace Paxos.Actors.Settings;

/// <summary>
/// Creates the buffers whose size depends on clients: for HTTP, for ZooKeeper, for watchers, and for the replies to apps. Most nodes
/// use only some of them, so they have one share together. One buffer may use half of it.
/// </summary>
internal sealed class ClientBuffers(MemoryBudget budget)
{
    private readonly SharedBuffer all = new(budget.Of(MemoryShare.Clients));

    public MemoryBudget Budget => budget;

    /// <param name="setting">An explicit value takes the buffer out of the share.</param>
    /// <param name="divisor">The buffer never exceeds this fraction of the memory. Null: the setting has no such cap.</param>
    /// <param name="copies">How often each byte that the buffer counts is in memory.</param>
    public SharedBuffer New(ByteSetting setting, int? divisor, int copies = 1)
    {
        var share = all.MaxBytes / 2 / copies;
        var maxBytes = divisor is { } cap ? budget.Cap(setting, cap, share) : setting.Within(share);
        return new SharedBuffer(maxBytes) { Pool = setting.IsDefault ? all : null, Copies = copies };
    }
}
