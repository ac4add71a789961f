namespace Paxos.Actors.Settings;

/// <summary>The settings of <c>paxos.quarantine</c>, for members and clients.</summary>
internal sealed class QuarantineSettings(SettingReader paxos)
{
    public bool Bypasses { get; } = paxos.Flag("quarantine.bypass");

    public bool Exits { get; } = paxos.Flag("quarantine.exit");
}
