using System.Collections.Immutable;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Coordination.Messaging;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;
using static Paxos.Coordination.Tests.GatewayApp;

namespace Paxos.Coordination.Tests;

/// <summary>A lock, a leadership or a key is released only when the holder's earlier calls have ended or are revoked.</summary>
public sealed class ReleaseOrderSpec
{
    private const int Writes = 20;

    public static TheoryData<string, string, string> Endings
    {
        get
        {
            TheoryData<string, string, string> rows = [];
            foreach (var caller in (string[])["member", "client"])
            {
                foreach (var kind in (string[])["lock", "election", "key"])
                {
                    rows.Add(kind, "release", caller);
                    rows.Add(kind, "stop", caller);
                }
                rows.Add("lock", "transactions of another sender", caller);
                rows.Add("election", "writes of another sender", caller);
                rows.Add("key", "release by the writer", caller);
            }
            return rows;
        }
    }

    [Theory]
    [MemberData(nameof(Endings))]
    [Trait("Tier", "ci")]
    public Task The_next_holder_sees_all_earlier_writes(string kind, string ending, string caller) => RunAsync(caller, async app =>
    {
        var (holder, grant) = await HoldAsync(app, kind);
        var next = app.PassesOnAsync(kind);
        await SleepAsync(1);
        var writer = ending is "release" or "stop" ? holder : app.Cluster.CreateTestProbe(app.Process);
        ulong? token = kind == "key" ? null : grant.Token;

        for (var value = 1; value <= Writes; value++)
        {
            writer.Send(app.Gateway, ending.StartsWith("transactions")
                ? new Transact(new() { Then = [RegisterStep.Put("count", Codecs.For<int>().Encode(value), fencingToken: token)] })
                : new Put<int>("count", value) { Options = new() { FencingToken = token } });
        }
        if (ending == "stop")
            app.System.Stop(holder.Ref);
        else
            (ending == "release by the writer" ? writer : holder).Send(app.Gateway, new Release(Name, holder.Ref));

        await next;
        Assert.Equal(Writes, (await app.Other.Register<int>("count").ReadAsync())?.Value);
    });

    [Theory]
    [InlineData("lock", "ask")]
    [InlineData("key", "ask")]
    [InlineData("lock", "forward")]
    [Trait("Tier", "ci")]
    public Task A_release_waits_for_a_write_that_the_holder_has_sent_under_another_sender(string kind, string style) =>
        RunAsync("member", async app =>
        {
            var holder = app.Start(context => app.Gateway.Tell(RequestOf(kind, context.Self)), (context, message) =>
            {
                if (message is not "work")
                    return;
                if (style == "ask")
                    app.Gateway.Ask(new Put<int>("count", 1)).PipeTo(context.Self);
                else
                    app.Gateway.Forward(new Put<int>("count", 1));
                context.Stop(context.Self);
            });
            await SleepAsync(0.5);
            var next = app.PassesOnAsync(kind);
            var lost = app.Cluster.Network.Lose<Submit>(from: app.Process, times: 1, group: "default");

            holder.Tell("work");

            await next;
            Assert.Equal((1, 1), (lost.Fired, (await app.Other.Register<int>("count").ReadAsync())?.Value));
        });

    [Theory]
    [InlineData("release")]
    [InlineData("stop")]
    [InlineData("gateway")]
    [InlineData("ask")]
    [Trait("Tier", "ci")]
    public Task A_write_without_an_answer_is_revoked_before_the_release(string ending) => RunAsync("member", async app =>
    {
        var (holder, grant) = await HoldAsync(app, "lock");
        var next = app.PassesOnAsync("lock");
        var held = HoldRegisterCommands(app);
        var writer = ending == "ask" ? app.Cluster.CreateTestProbe(app.Process) : holder;
        writer.Send(app.Gateway, new Put<int>("count", 1) { Options = new() { FencingToken = grant.Token } });
        var failed = await writer.ExpectMsgAsync<RequestFailed>(TimeSpan.FromSeconds(10));
        Assert.IsType<OutcomeUnknownException>(failed.Cause);

        if (ending is "stop" or "gateway")
            app.System.Stop(ending == "stop" ? holder.Ref : app.Gateway);
        else
            holder.Send(app.Gateway, new Release(Name, holder.Ref));
        await SleepAsync(6);
        Assert.False(next.IsCompleted);
        held.Stop();
        await next;
        app.Cluster.Network.Release(held);

        await SleepAsync(1);
        Assert.Null(await app.Other.Register<int>("count").ReadAsync());
        Assert.Empty(app.Warnings("have not ended"));
    });

    [Fact]
    public Task A_stalled_write_delays_only_its_own_release_and_at_most_by_the_timeout() => RunAsync("member", async app =>
    {
        var timeout = TimeSpan.FromSeconds(3);
        var (holder, grant) = await HoldAsync(app, "lock", timeout);
        var (bystander, _) = await HoldAsync(app, "election");
        var (nextHolder, nextLeader) = (app.PassesOnAsync("lock"), app.PassesOnAsync("election"));
        var held = HoldRegisterCommands(app);
        var began = VirtualTime.Elapsed;

        holder.Send(app.Gateway, new Put<int>("count", 1));
        holder.Send(app.Gateway, new Release(Name, holder.Ref));
        holder.Send(app.Gateway, new Subscribe<int>("count", holder.Ref));
        bystander.Send(app.Gateway, new Release(Name, bystander.Ref));

        await holder.ExpectMsgAsync(new Released(Name));
        Assert.Equal((began, false), (VirtualTime.Elapsed, grant.IsHeld));
        await holder.ExpectMsgAsync<Subscribed>();
        await holder.ExpectMsgAsync<Changed<int>>();
        await nextLeader;
        Assert.InRange((VirtualTime.Elapsed - began).TotalSeconds, 0, 0.5);
        await nextHolder;
        Assert.InRange((VirtualTime.Elapsed - began - timeout).TotalSeconds, 0, 0.5);
        Assert.True(held.Fired > 0);
        Assert.Contains(holder.Ref.Path.ToString(), Assert.Single(app.Warnings("have not ended")));
    });

    [Fact]
    public Task Neither_a_wait_for_a_lock_nor_a_release_is_tied_to_later_calls() => RunAsync("member", async app =>
    {
        var (holder, _) = await HoldAsync(app, "election");
        var next = app.PassesOnAsync("election");
        await app.Other.Lock("taken").AcquireAsync();

        holder.Send(app.Gateway, new AcquireLock("taken", holder.Ref));
        holder.Send(app.Gateway, new Put<int>("count", 0));
        holder.Send(app.Gateway, new Release(Name, holder.Ref));
        for (var value = 1; value <= 5 * Writes; value++)
            holder.Send(app.Gateway, new Put<int>("count", value));

        await next;
        Assert.InRange((await app.Other.Register<int>("count").ReadAsync())!.Value, 0, Writes);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_deleted_key_comes_back_while_its_holder_has_many_calls_waiting() => RunAsync("member", async app =>
    {
        var (holder, _) = await HoldAsync(app, "key");
        for (var value = 1; value <= 10 * Writes; value++)
            holder.Send(app.Gateway, new Put<int>("count", value));

        await app.Other.Registers.DeleteAsync(Name);

        await holder.FishForMessageAsync<Granted>(_ => true);
        Assert.InRange((await app.Other.Register<int>("count").ReadAsync())!.Value, 1, Writes);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_transaction_whose_steps_cannot_be_read_fails_alone() => RunAsync("member", async app =>
    {
        var (holder, grant) = await HoldAsync(app, "lock");

        holder.Send(app.Gateway, new Transact(new() { Then = default(ImmutableArray<RegisterStep>) }));

        Assert.IsType<InvalidOperationException>((await holder.ExpectMsgAsync<RequestFailed>()).Cause);
        Assert.True(grant.IsHeld);
    });

    private static async Task<(SimulatedProbe Holder, Granted Grant)> HoldAsync(GatewayApp app, string kind, TimeSpan? timeout = null)
    {
        var holder = app.Cluster.CreateTestProbe(app.Process);
        var request = RequestOf(kind, holder.Ref);
        holder.Send(app.Gateway, timeout is { } time ? request with { Options = new() { Timeout = time } } : request);
        return (holder, await holder.ExpectMsgAsync<Granted>());
    }

    // The group of the leases keeps working.
    private static Fault HoldRegisterCommands(GatewayApp app) => app.Cluster.Network.Hold<Submit>(from: app.Process, group: "default");
}
