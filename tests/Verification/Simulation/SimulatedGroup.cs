using System.Globalization;
using Paxos.Protocol;
using Paxos.Scenarios.Invariants;
using Paxos.Scenarios.Virtual;

namespace Paxos.Verification.Simulation;

internal sealed class SimulatedGroup
{
    public SimulatedGroup(int number, Configuration genesis, Schedule schedule, SimulationOptions options, TestedProtocol protocol, Marks marks)
    {
        Number = number;
        Id = number == 0 ? GroupId.Default : new GroupId(string.Create(CultureInfo.InvariantCulture, $"group-{number}"));
        Invariants = new LogInvariants(genesis, () => schedule.NowUs, protocol, number == 0 ? marks : new Marks());
        Changes = new ChangeChecker(Invariants);
        Bank = new BankChecker(Invariants, marks);
        Machines = new MachineChecker(Invariants, schedule, options.Sessions, marks);
        Versions = new VersionChecker(Invariants, marks);
        Leases = number == 0 && options.LeaseOwners > 0 ? new LeaseChecker(Invariants, marks) : null;
    }

    /// <summary>The members change in group 0, and the other groups follow.</summary>
    public int Number { get; }

    public GroupId Id { get; }

    public LogInvariants Invariants { get; }

    public ChangeChecker Changes { get; }

    public BankChecker Bank { get; }

    public MachineChecker Machines { get; }

    public VersionChecker Versions { get; }

    /// <summary>Null: the group stores no leases.</summary>
    public LeaseChecker? Leases { get; }
}
