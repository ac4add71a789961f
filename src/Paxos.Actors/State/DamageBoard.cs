using Akka.Event;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.State;

/// <summary>The damage that a running node has found in its files, and has not repaired yet. Any thread may use it.</summary>
internal sealed class DamageBoard(Notices notices)
{
    public IReadOnlyList<string> Notices => notices.InStatus(NoticeTopic.Damage);

    public Count Repairs { get; } = new();

    public Count ScrubbedBytes { get; } = new();

    /// <param name="notice">Says what is damaged, and what to do. Only the first one for a file is logged.</param>
    public void Report(string file, string notice, ILoggingAdapter log) =>
        notices.Raise(NoticeTopic.Damage, new Notice(file, notice) { WhenCleared = $"The damage in {file} is repaired." }, log);

    /// <summary>Does nothing unless the file was reported.</summary>
    public void OnRepaired(string file, ILoggingAdapter log)
    {
        if (notices.Clear(NoticeTopic.Damage, file, log))
            Repairs.Add();
    }
}
