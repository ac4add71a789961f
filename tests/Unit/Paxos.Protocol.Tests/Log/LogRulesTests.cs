using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

public sealed class LogRulesTests
{
    private static readonly Command.Keyed Old = new("daily", ReplicaRig.Put("x", "old"));
    private readonly ReplicaRig rig = new();

    [Fact]
    public void A_late_command_is_not_applied_if_its_key_may_have_been_forgotten()
    {
        rig.At(0, new Command.UseRules(1));
        rig.At(0, Old);
        rig.At(3_600_000, new Command.Keyed("other", ReplicaRig.Put("x", "new")));
        Assert.Equal(["daily TooLate"], rig.Apply(ReplicaRig.LateBatch(0, Old)));
        // A known key answers with its result. A batch that is not late holds a new command.
        Assert.Equal(["other wrote 2"], rig.Apply(ReplicaRig.LateBatch(0, new Command.Keyed("other", ReplicaRig.Put("x", "new")))));
        Assert.Equal(["3 x = old", "daily wrote 3"], rig.At(3_600_000, Old));
    }

    [Fact]
    public void Until_the_rules_are_used_a_replica_does_what_those_of_older_versions_do()
    {
        rig.At(0, Old);
        rig.At(3_600_000, new Command.Keyed("other", ReplicaRig.Put("x", "new")));
        Assert.Equal(["3 x = old", "daily wrote 3"], rig.Apply(ReplicaRig.LateBatch(0, Old)));
    }

    [Fact]
    public void An_entry_that_changes_no_rules_changes_no_more_than_an_unknown_command()
    {
        var other = new ReplicaRig();
        rig.At(0, new Command.UseRules(0), new Command.Open(5));
        other.Apply(Entry.Of(new Batch(new Ballot(2, new NodeId("a")), 0, 0, new([Value.FromUtf8("~"), new Command.Open(5).Encode()]))));
        Assert.Equal(other.Replica.Digest, rig.Replica.Digest);
        Assert.Equal(other.Snapshot(), rig.Snapshot());
    }

    [Fact]
    public void The_rules_are_part_of_the_state_and_never_go_back()
    {
        var other = new ReplicaRig();
        rig.At(0, new Command.UseRules(1));
        other.At(0, new Command.UseRules(0));
        Assert.Equal((1UL, 0UL), (rig.Replica.Rules, other.Replica.Rules));
        Assert.NotEqual(other.Replica.Digest, rig.Replica.Digest);
        rig.At(0, new Command.UseRules(0));
        Assert.Equal(1UL, rig.Replica.Rules);
    }

    // A node of an older version may restore the snapshot of a newer one during an upgrade.
    [Fact]
    public void A_snapshot_has_the_old_format_until_rules_are_used()
    {
        // Frames begin with their length in four bytes.
        Assert.Equal(3, rig.Snapshot()[4]);
        rig.At(0, new Command.UseRules(1));
        Assert.Equal((4, 1), (rig.Snapshot()[4], rig.Snapshot()[5]));
        var other = new ReplicaRig();
        other.Restore(rig.Snapshot());
        Assert.Equal(1UL, other.Replica.Rules);
        other.Restore(new ReplicaRig().Snapshot());
        Assert.Equal(0UL, other.Replica.Rules);
    }

    [Fact]
    public void A_replica_does_not_go_on_under_rules_that_it_does_not_know()
    {
        Assert.Throws<NotSupportedException>(() => rig.At(0, new Command.UseRules(LogRules.Newest + 1)));
        var known = new ReplicaRig();
        known.At(0, new Command.UseRules(LogRules.Newest));
        var snapshot = known.Snapshot();
        snapshot[5]++;
        Assert.Throws<InvalidDataException>(() => new ReplicaRig().Restore(snapshot));
    }

    [Fact]
    public void Numbers_that_are_left_out_are_given_to_no_command_and_no_session()
    {
        rig.At(0, new Command.UseRules(3), new Command.Skip(100));
        Assert.Equal(0UL, rig.Replica.Index);
        rig.At(0, new Command.Keyed("k", ReplicaRig.Put("x", "v")));
        Assert.Equal(["NumbersSkipped { Index = 101 }"], rig.At(0, new Command.UseRules(4), new Command.Skip(100)));
        Assert.Equal(["102 y = v", "k2 wrote 102"], rig.At(0, new Command.Keyed("k2", ReplicaRig.Put("y", "v"))));
        // The seventh command, after 100 that were left out.
        Assert.Equal(["opened 6B"], rig.At(0, new Command.Open(5)));
    }

    // The texts of exceptions differ between .NET versions and languages.
    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void What_a_failure_says_is_not_in_the_digest(ulong rules, bool isEqual)
    {
        Assert.Equal(isEqual, DigestOf("Value cannot be null.") == DigestOf("Der Wert darf nicht NULL sein."));

        ulong DigestOf(string text)
        {
            var replica = new ReplicaRig(machine: new Failing(text));
            replica.At(0, new Command.UseRules(rules), new Command.Open(5), new Command.Apply(2, 1, 0, default), new Command.Keyed("k", default), new Command.Close(2));
            return replica.Replica.Digest;
        }
    }

    // Older versions ignore what follows the payload, so all replicas of a mixed cluster do the same.
    [Fact]
    public void Older_versions_read_the_same_command_without_its_nonce()
    {
        var (keyed, keepAlive) = (new Command.Keyed("schlüssel", Value.FromUtf8("blue"), Nonce: 77), new Command.KeepAlive(300, Nonce: 2));
        var reader = new CanonicalReader(keyed.Encode().Bytes.Span);
        Assert.Equal((4UL, "schlüssel", "blue"), (reader.Number(), reader.Text(), System.Text.Encoding.UTF8.GetString(reader.Bytes())));
        reader = new CanonicalReader(keepAlive.Encode().Bytes.Span);
        Assert.Equal((1UL, 300UL), (reader.Number(), reader.Number()));
        Assert.Equal([keyed, keepAlive], [Command.Decode(keyed.Encode())!, Command.Decode(keepAlive.Encode())!]);
        Assert.Equal(keyed with { Nonce = 0 }, Command.Decode((keyed with { Nonce = 0 }).Encode()));
        Assert.Equal(keepAlive with { Nonce = 0 }, Command.Decode((keepAlive with { Nonce = 0 }).Encode()));
    }

    private sealed class Failing(string text) : IStateMachine
    {
        public void Apply(in Context context, Value command, IOutput output) => throw new InvalidOperationException(text);

        public void OnSessionClosed(ulong session, in Context context, IOutput output) => throw new InvalidOperationException(text);

        public Value Query(Value question) => question;

        public ISnapshotView Freeze() => throw new NotSupportedException();

        public void Restore(Stream snapshot) => throw new NotSupportedException();
    }
}
