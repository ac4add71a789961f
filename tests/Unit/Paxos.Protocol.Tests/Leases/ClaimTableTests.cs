using System.Security.Cryptography;
using System.Text;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Leases;

public sealed class ClaimTableTests
{
    private static readonly string[] Names = ["a", "a/1", "a/2", "ab", "b", "c"];
    private static readonly string[] Bounds = ["", "0", "a/", "d", .. Names];
    private static readonly string[] Owners = ["ann", "bob", "cy", "di"];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Each_index_answers_like_a_plain_list(int seed)
    {
        var (random, table, list, revoked) = (new Random(seed), new ClaimTable(), new List<Claim>(), 0UL);
        for (var ticket = 1UL; ticket <= 600; ticket++)
        {
            var (name, owner, at, dueMs) = (Pick(random, Names), Pick(random, Owners), random.Next(list.Count), (ulong)random.Next(20));
            switch (list.Count == 0 ? 0 : random.Next(40))
            {
                case < 20 when OfOwner(name, owner) is null:
                    var (claim, isFirst) = (new Claim(ticket, name, owner, 1, 1, "", Token: 0, dueMs), random.Next(4) == 0);
                    list.Insert(isFirst ? 0 : list.Count, claim);
                    table.Add(claim, isFirst);
                    break;
                case < 32:
                    table.Remove(list[at]);
                    list.RemoveAt(at);
                    break;
                case < 35:
                    table.Set(list[at] = list[at] with { DueMs = dueMs });
                    break;
                case < 39:
                    table.Set(list[at] = list[at] with { Token = ticket });
                    break;
                default:
                    table.RevokeAll(revoked = ticket);
                    break;
            }

            var (queues, from) = (list.ToLookup(claim => claim.Name), Pick(random, Bounds));
            Assert.Equal(list.OrderBy(claim => claim.Ticket), table.All.OrderBy(claim => claim.Ticket));
            Assert.Equal(list.Sum(claim => claim.SizeBytes), table.SizeBytes);
            Assert.Equal(list.MinBy(claim => (claim.DueMs, claim.Ticket)), table.NextToExpire);
            Assert.Equal(queues.Select(Enumerable.First).Where(claim => claim.Token == 0).MinBy(claim => claim.Ticket), table.NextToGrant);
            Assert.Equal(Names.Where(each => queues.Contains(each) && string.CompareOrdinal(each, from) >= 0), table.NamesFrom(from));
            Assert.All(queues, queue => Assert.Equal(queue, table.QueueOf(queue.Key)));
            Assert.Equal(queues[name].FirstOrDefault(), table.FirstOf(name));
            Assert.All(Owners, each => Assert.Equal(OfOwner(name, each), table.OfOwner(name, each)));
        }

        Claim? OfOwner(string name, string owner) =>
            list.Find(claim => claim.Ticket > revoked && (claim.Name, claim.Owner) == (name, owner));
    }

    // The digests are those of release 0.4.0, whose replicas may run beside ours.
    [Theory]
    [InlineData(1, "914047757D1200B6")]
    [InlineData(2, "1697DD5F9C1EA8F0")]
    [InlineData(3, "AD2E6F5A98311B67")]
    public void A_random_log_has_fixed_results_notifications_pages_and_snapshots(int seed, string digest) =>
        Assert.Equal(digest, DigestOf(new LeaseMachine(), seed));

    [Fact]
    public void A_page_allocates_about_as_much_beside_a_hundred_times_the_leases()
    {
        Assert.InRange(BytesOfPage(leases: 10_000), 1, BytesOfPage(leases: 100) * 3 / 2);

        static long BytesOfPage(ulong leases)
        {
            var (machine, output) = (new LeaseMachine(), new Transcript());
            for (var index = 1UL; index <= leases; index++)
            {
                var acquire = new LeaseCommand.Acquire($"{index}", "me", 1, 1, Waits: false, "");
                machine.Apply(new Context(1, index, 0, 0, 0, 0), acquire.Encode(), output);
            }
            var question = LeaseListing.Question(new NameRange("", "2", 10));
            Assert.Equal(10, LeaseListing.Decode(machine.Query(question)).Items.Count);
            var before = GC.GetAllocatedBytesForCurrentThread();
            machine.Query(question);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static string Pick(Random random, string[] texts) => texts[random.Next(texts.Length)];

    private static string DigestOf(IStateMachine machine, int seed)
    {
        var (random, output, timeMs) = (new Random(seed), new Transcript(), 0UL);
        for (var index = 1UL; index <= 5000; index++)
        {
            var context = new Context(1, index, timeMs += (ulong)random.Next(3), 0, 0, 0);
            var (name, owner) = (Pick(random, Names), Pick(random, Owners));
            switch (random.Next(100))
            {
                case < 50:
                    var (process, timeoutMs) = ((uint)random.Next(2), (ulong)random.Next(1, 90));
                    Apply(new LeaseCommand.Acquire(name, owner, process, timeoutMs, random.Next(4) > 0, owner));
                    break;
                case < 60:
                    Apply(new LeaseCommand.Renew([RecentTicket(), RecentTicket(), RecentTicket()]));
                    break;
                case < 72:
                    Apply(new LeaseCommand.Release(RecentTicket()));
                    break;
                case < 97:
                    machine.OnTime(context, output);
                    break;
                case 97:
                    machine.OnSuccession((ulong)random.Next(3) * 15, context, output);
                    break;
                default:
                    using (var snapshot = new MemoryStream())
                    {
                        machine.Freeze().Write(snapshot);
                        output.Result(new Value(snapshot.ToArray()));
                        snapshot.Position = 0;
                        machine.Restore(snapshot);
                    }
                    break;
            }
            output.Result(machine.Query(LeaseMachine.Question(name)));
            output.Result(machine.Query(LeaseListing.Question(new(Pick(random, Bounds), Pick(random, Bounds), random.Next(1, 4)))));
            output.Text.Append((machine.DueMs, machine.SizeBytes));

            ulong RecentTicket() => index - (ulong)random.Next((int)Math.Min(index, 40));

            void Apply(LeaseCommand command)
            {
                output.Text.Append(machine.MayGrow(command.Encode()));
                machine.Apply(context, command.Encode(), output);
            }
        }
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(output.Text.ToString())))[..16];
    }

    private sealed class Transcript : IOutput
    {
        public StringBuilder Text { get; } = new();

        public void Result(Value result) => Notify("", result);

        public void Notify(string topic, Value notification) => Text.Append((topic, Convert.ToHexString(notification.Bytes.Span)));
    }
}
