using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>The record against which this node checks a replay of an app's machine. It shows an open check on the board.</summary>
/// <remarks>The learner uses it, and the <see cref="WithheldReplicaActor"/> while there is no learner.</remarks>
internal sealed class DigestRecord(DigestFile file, LogBoard board, Type machine)
{
    /// <summary>The record that the replay has not passed yet, or null.</summary>
    public RecordedDigest? Open { get; private set; }

    public string Path => file.Path;

    /// <summary>Names the likely cause if the replay differs from <see cref="Open"/>.</summary>
    public string Cause => (Open!.Build == Build, Open.Runtime == Environment.Version) switch
    {
        (true, true) => "The machine's assembly and .NET are the same, so the likely cause is another release of a library that it calls, "
            + "a setting that it reads, or code that is not deterministic.",
        (false, true) => "The likely cause is another release of the app, which has changed a behavior without a version.",
        (true, false) => $"The likely cause is {OtherRuntime}.",
        _ => $"The likely cause is another release of the app, which has changed a behavior without a version, or {OtherRuntime}.",
    };

    private string OtherRuntime => $"another .NET, because the node ran on {Open!.Runtime} before, and runs on {Environment.Version}";

    private Guid Build => machine.Module.ModuleVersionId;

    /// <summary>Opens a check if the node has a record.</summary>
    public void Load() => Show(file.Read());

    public void OnPassed() => Show(null);

    /// <summary>Ends the check without a verdict. If the disk refuses that, the next replay is checked again.</summary>
    public void Discard()
    {
        file.Delete();
        Show(null);
    }

    /// <inheritdoc cref="DigestFile.TryWrite"/>
    public bool TryWrite(ReplicaPrint print) => file.TryWrite(new RecordedDigest(print, Environment.Version, Build));

    private void Show(RecordedDigest? open)
    {
        Open = open;
        board.PublishUncheckedUntil(open?.Print.Slot ?? 0);
    }
}
