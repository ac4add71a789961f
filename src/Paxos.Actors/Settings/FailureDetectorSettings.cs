using Akka.Configuration;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Settings;

/// <summary>The settings of <c>paxos.hearing</c>. reference.conf describes each one.</summary>
internal sealed class FailureDetectorSettings
{
    /// <exception cref="PaxosConfigurationException">A setting is missing or invalid.</exception>
    public FailureDetectorSettings(Config section)
    {
        var read = new SettingReader(section, "paxos.hearing");
        Interval = read.Timer("interval");
        Patience = read.AtLeastOne("patience");
        GroupsARound = read.AtLeastOne("groups-a-round");
    }

    public TimeSpan Interval { get; }

    public int Patience { get; }

    public int GroupsARound { get; }

    /// <summary>Returns the number of rounds without an answer after which a node counts as silent.</summary>
    public int PatienceOf(int groups) => Patience + (groups / GroupsARound);
}
