using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>Decides at the start of a node whether its logs are in segments, and checks the segments.</summary>
/// <remarks>
/// Invariant: the mark in the SQLite file alone says where the logs are (<see cref="SqliteFiles.HasSegments"/>). The settings choose only
/// for a node that has never written a record.
/// </remarks>
internal static class SegmentSetup
{
    /// <summary>Creates or checks the segments, and configures their plugin.</summary>
    /// <returns>The number of records that were ever written to the segments. Null: the logs are in the SQLite file.</returns>
    public static ulong? Prepare(ExtendedActorSystem system, PaxosSettings settings, DataDirectory directory, bool isWanted)
    {
        var (file, folder) = (directory.JournalFile, directory.SegmentDirectory);
        var mayCreate = isWanted && !directory.IsFormed;
        var hasSegments = SqliteFiles.With(file, SqliteFiles.HasSegments);
        if (hasSegments || isWanted)
        {
            var section = system.Settings.Config.GetConfig(SegmentJournal.Section);
            _ = new SegmentJournalSettings(section, SegmentJournal.Section);
            StartCheck.CheckCircuitBreaker(section, SegmentJournal.Section);
        }
        if (!hasSegments && Directory.Exists(folder))
        {
            using var table = JournalTable.Open(SqliteFiles.ConnectionString(file), mayInitialize: false, settings.Platform);
            Explained(folder, () => RefuseNewerSegments(file, folder, table));
        }
        if (mayCreate && !hasSegments && SqliteFiles.HighestOrdering(file) == 0)
        {
            Explained(folder, () => SegmentStore.Create(folder, directory.Identity.Incarnation, settings.Platform.Random));
            hasSegments = SqliteFiles.With(file, connection =>
            {
                SqliteFiles.MarkSegments(connection, hasSegments: true);
                return true;
            });
        }
        if (hasSegments != isWanted)
        {
            Logging.GetLogger(system, typeof(SegmentSetup)).Info(
                "The logs stay in {0}. To move them, stop the node and run 'paxos journal move {1} --to {2}'.",
                hasSegments ? folder : file,
                StorageFault.ShellWord(Path.GetDirectoryName(file)!),
                hasSegments ? "sqlite" : "segments");
        }
        if (!hasSegments)
            return null;
        system.Settings.InjectTopLevelFallback(
            ConfigurationFactory.ParseString($"{SegmentJournal.Section}.{SegmentJournal.DirectorySetting} = {PluginSection.Quoted(folder)}"));
        var records = 0UL;
        Explained(folder, () =>
        {
            using var store = SegmentStore.Open(folder, owner: directory.Identity.Incarnation);
            records = store.Records;
        });
        return records;
    }

    /// <summary>Opens the segments of a node, and changes no file.</summary>
    /// <exception cref="PaxosConfigurationException">They are damaged, unreadable, or of another node.</exception>
    public static SegmentReader Read(string folder, Incarnation owner)
    {
        SegmentReader reader = null!;
        Explained(folder, () => reader = SegmentReader.OpenIntact(folder, owner));
        return reader;
    }

    /// <summary>Segments that the SQLite file does not refer to may be ignored or deleted only if that file has all their records.</summary>
    /// <exception cref="PaxosConfigurationException">The segments have newer records.</exception>
    public static void RefuseNewerSegments(string file, string folder, IJournalReader table)
    {
        if (SpareSegments.AreAhead(folder, table))
            throw LossVerdict.NoStart(OlderThanSegments(file, folder));
    }

    public static LostRecords OlderThanSegments(string file, string folder) => new(Evidence.NewerSegments, file) { Subject = folder };

    /// <summary>A node with a journal outside its data directory would not see the logs in its segments.</summary>
    public static void RefuseSegments(DataDirectory directory, string plugin)
    {
        if (SegmentFiles.BytesIn(directory.SegmentDirectory) > 0)
        {
            throw new PaxosConfigurationException(
                $"The logs of this node are in {directory.SegmentDirectory}, but {plugin} is a journal outside the data directory. Go back to "
                + "the earlier settings. 'paxos journal move --to sqlite' moves the logs to journal.db. For PostgreSQL or MariaDB, run "
                + $"{StorageFault.MoveCommand(Path.GetDirectoryName(directory.JournalFile)!, "database")}.");
        }
    }

    private static void Explained(string folder, Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) when (StorageFault.IsDamage(e))
        {
            throw LossVerdict.NoStart(new LostRecords(Evidence.Segments, folder) { Subject = e.Message }, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new PaxosConfigurationException(
                StorageFault.IsDiskFull(e)
                    ? $"The journal {folder} cannot be written, because the disk is full. Free some space and try again."
                    : $"The journal {folder} cannot be used: {e.Message} Check the disk, and that this user may write there.",
                e);
        }
    }
}
