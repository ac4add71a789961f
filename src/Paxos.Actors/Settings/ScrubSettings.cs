namespace Paxos.Actors.Settings;

/// <summary>The settings of <c>paxos.scrub</c>. reference.conf describes each one.</summary>
internal sealed record ScrubSettings(int BytesPerSecond, TimeSpan Pause)
{
    public bool IsOn => BytesPerSecond > 0;

    public static ScrubSettings Read(SettingReader paxos) =>
        new(paxos.Number("scrub.bytes-per-second", 0, int.MaxValue), paxos.Timer("scrub.pause"));
}
