using System.Runtime.CompilerServices;
using Paxos.Actors.Leases;
using Paxos.Actors.Registers;

namespace Paxos.Actors;

/// <summary>Finds the member or the client behind an app's decorator of <see cref="IPaxos"/>, by the registers that it passes on.</summary>
internal static class LeaseSources
{
    private static readonly ConditionalWeakTable<IRegisterStore, ILeaseSource> Owners = [];

    public static void Add(IRegisterStore registers, ILeaseSource owner) => Owners.Add(registers, owner);

    /// <returns>Null: the registers are the app's own too.</returns>
    public static ILeaseSource? Behind(IPaxos paxos) =>
        paxos as ILeaseSource ?? (paxos.Registers is { } registers && Owners.TryGetValue(registers, out var owner) ? owner : null);
}
