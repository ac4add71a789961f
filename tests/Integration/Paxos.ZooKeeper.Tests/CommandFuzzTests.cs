using Paxos.Fuzzing;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>Covers what the state machine reads: commands and snapshots.</summary>
public sealed class CommandFuzzTests
{
    private const int Commands = 5000;
    private const int Snapshots = 1000;

    private readonly LoggedTree tree = new();

    [Fact]
    public void All_copies_do_the_same_with_any_command()
    {
        var other = new LoggedTree();
        var session = tree.Open(timeoutMs: 40_000);
        Assert.Equal(session.Session, other.Open(timeoutMs: 40_000).Session);
        var valid = Valid(session);
        var refused = 0;
        foreach (var command in valid)
            Assert.Equal(Outcome(tree, command), Outcome(other, command));
        for (var seed = 0; seed < Fuzz.Rounds(Commands); seed++)
        {
            var command = new Mutator(seed).Bytes(valid);
            var outcome = Outcome(tree, command);
            Assert.True(outcome == Outcome(other, command), $"seed {seed}: {outcome}");
            refused += outcome.StartsWith(nameof(FormatException), StringComparison.Ordinal) ? 1 : 0;
            if (seed % 500 > 0)
                continue;
            // One copy goes on from a snapshot.
            other.Replica.Restore(new MemoryStream(other.Snapshot()));
            tree.TouchAll();
            other.TouchAll();
            tree.Wait(1000);
            other.Wait(1000);
            Assert.Equal(tree.Describe(), other.Describe());
        }
        Assert.InRange(refused, 1, Fuzz.Rounds(Commands) - 1);
        Assert.NotNull(tree.Replica.Session(session.Session));
    }

    [Fact]
    public void Bytes_are_a_snapshot_of_a_working_tree_or_are_refused()
    {
        var empty = tree.Snapshot();
        foreach (var command in Valid(tree.Open()))
            tree.Apply(command);
        var taken = Fuzz.Bytes(
            Snapshots,
            [empty, tree.Snapshot()],
            snapshot =>
            {
                var restored = LoggedTree.Restore(snapshot);
                Assert.Equal(restored.Describe(), LoggedTree.Restore(restored.Snapshot()).Describe());
                var session = restored.Open();
                restored.Create(session, "/new", flags: 1);
                restored.Delete(session, "/a");
                restored.Send(session, RequestType.CloseSession);
                restored.Wait(LoggedTree.CleanEveryMs);
                return restored;
            },
            [typeof(InvalidDataException), typeof(EndOfStreamException)]);
        Assert.InRange(taken, Fuzz.Rounds(Snapshots) / 100, Fuzz.Rounds(Snapshots) - 1);
    }

    private static string Outcome(LoggedTree copy, byte[] command)
    {
        try
        {
            return Convert.ToHexString(copy.Apply(command).Span) + $" {copy.Replica.Zxid} {copy.Nodes.Count} {copy.Nodes.DataSize}";
        }
        catch (FormatException e)
        {
            return $"{nameof(FormatException)} {e.Message}";
        }
    }

    // A command of each kind, and a request of each type.
    private static List<byte[]> Valid(SessionResult session)
    {
        var requests = SampleRequests.All
            .Where(request => request.Type != RequestType.CloseSession)
            .Select(request => new LoggedRequest((int)request.Type, request.Body))
            .ToArray();
        CredentialEntry[] credentials = [new("ip", "10.0.0.9"), new("digest", "ann:c2VjcmV0")];
        var options = (int)(RequestOptions.EnforceQuota | RequestOptions.AllowReconfig | RequestOptions.AllowSasl);
        return
        [
            LoggedTree.Encode(CommandKind.OpenSession, new OpenSession(2, 10_000, new byte[16])),
            LoggedTree.Encode(CommandKind.AttachSession, new AttachSession(session.Session, [9], 10_000)),
            LoggedTree.Encode(CommandKind.TouchSessions, new TouchSessions(true, null, null)),
            LoggedTree.Encode(CommandKind.TouchSessions, new TouchSessions(false, [session.Session, 7], [100, 0])),
            LoggedTree.Encode(CommandKind.SetMembers, new SetMembers(["server.1=a:1:1:participant", "server.2=b:1:1:participant"])),
            Batch(requests),
            .. requests.Select(request => Batch(request)),
        ];

        byte[] Batch(params LoggedRequest[] some) =>
            LoggedTree.Encode(CommandKind.Requests, new RequestBatch(session.Session, session.Attachment, 1, options, credentials, some));
    }
}
