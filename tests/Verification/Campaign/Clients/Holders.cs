using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>Checks that each lock, leadership and lease has one holder at a time, and that each holder has a higher token than the last.</summary>
internal sealed class Holders(World world)
{
    private readonly Dictionary<string, Holder> last = [];

    /// <param name="isHeld">Returns what the API tells the holder at that moment.</param>
    public void OnWon(string name, Client client, ulong token, Func<bool> isHeld)
    {
        if (!isHeld())
            return;
        if (last.TryGetValue(name, out var before))
        {
            world.Require(
                before.Client.Process.IsDead || !before.IsHeld(),
                LogInvariant.OneHolder,
                () => $"{client.Name} has won {name} with the token {token}, while {before.Client.Name} holds it with {before.Token}.");
            world.Require(
                token > before.Token,
                LogInvariant.OneHolder,
                () => $"{client.Name} has won {name} with the token {token}, after {before.Client.Name} had {before.Token}.");
            world.Count(Rare.LockTakenFromPaused, before.Client.Process.IsPaused);
        }

        last[name] = new Holder(client, token, isHeld);
    }

    private sealed record Holder(Client Client, ulong Token, Func<bool> IsHeld);
}
