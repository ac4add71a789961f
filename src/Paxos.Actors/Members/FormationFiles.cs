using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Keeps the small files of the data directory in step with the formation's journal.</summary>
internal sealed class FormationFiles(NodeContext node, DataDirectory directory, Formation formation, string journal, ILoggingAdapter log)
{
    // The assumed settings of the last member that was heard before this node became one.
    private Value offeredSettings;

    public LostRecords LossOf(Shortfall shortfall) =>
        new(Evidence.PeerCount, journal, shortfall.Heard, shortfall.Has) { Witness = shortfall.Witness.Id };

    public void KeepRefusal()
    {
        formation.Refuse(directory.Losses.Refusal);
        Save(directory.Losses.Save, "This node cannot record that its data is an older copy, so do not start it again with this data");
    }

    /// <param name="isBorn">True if the journal's first record is durable.</param>
    public void MarkProgress(bool isBorn)
    {
        // The directory is marked after the journal is durable, so a marked directory without a journal has lost it.
        if (isBorn && !directory.IsFormed)
            directory.MarkFormed();
        if (formation.Search?.Existing is not null)
        {
            Save(
                directory.MarkClusterSeen,
                "This node cannot record that its cluster exists, so it may help to found a second cluster after a restart");
        }
    }

    /// <summary>Writes the files that must be durable before the genesis is.</summary>
    public void PrepareFor(Configuration genesis)
    {
        // An earlier release would vote in this cluster without the store.
        directory.MarkStore();
        AssumeSettings(genesis);
        directory.SaveAssumedSettings();
    }

    public void OfferSettings(Value ofPeer)
    {
        // The longest file is the most complete one, because a peer that hosts ZooKeeper has one more line.
        if (formation.Genesis is null && ofPeer.Bytes.Length > offeredSettings.Bytes.Length)
            offeredSettings = ofPeer;
    }

    public void AssumeSettings(Configuration genesis)
    {
        // The node of a restore or a recovery does not know the operator's settings.
        if (!AssumedSettingsFile.IsNeededBy(genesis) || !node.Succession.IsNone)
            return;
        directory.AssumedSettings.Adopt(offeredSettings);
        directory.AssumedSettings.Complete(node.Board.Logs.All.Select(each => (each.Group, each.Settings)));
    }

    // A full disk must not keep an upgraded node from starting.
    public void SaveAssumedSettings() => Save(
        directory.AssumedSettings.Save,
        $"The file {AssumedSettingsFile.Name} cannot be written, so do not change the settings of paxos.log yet");

    public void Save(Action write, string otherwise)
    {
        try
        {
            write();
            node.Board.Reported.Notices.Clear(NoticeTopic.Upkeep, otherwise, log);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The heartbeats repeat each write for as long as the file is needed.
            var notice = new Notice(otherwise, $"{otherwise}: {e.Message} Check the disk and its permissions.")
            {
                EndsAfter = TimeSpan.FromMinutes(1),
            };
            node.Board.Reported.Notices.Raise(NoticeTopic.Upkeep, notice, log);
        }
    }
}
