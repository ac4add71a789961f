using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors.Registers;
using Paxos.Hosting.AppConfiguration;

namespace Paxos.Hosting.Tests;

/// <summary>Each word is a batch, and a reset begins with !. The value { is bad, - deletes, and a version follows @.</summary>
public sealed class AdmissionTests
{
    [Theory]
    [InlineData("!a=1,b=1 a=-,b={ !b={", "a=1 b=1", "", 1)]
    [InlineData("!a=1,b=1 !b={", "a=1 b=1", "", 1)]
    [InlineData("!a=1,b=1 !b={ b=2", "b=2", "", 0)]
    [InlineData("!a=1,b=1 !b=2", "b=2", "", 0)]
    [InlineData("!a=1,b=1 a=2,b={ b={{ !a=2@1,b={{@2", "a=1 b=1", "", 1)]
    [InlineData("!a=1,b=1 !a=2@1,b={@2", "a=2 b=1", "", 1)]
    [InlineData("!a=1,b=1 !a=2@1,b={@1", "a=1 b=1", "", 1)]
    [InlineData("!a=1,b=1 a=2,b={ a={", "a=1 b=1", "", 2)]
    [InlineData("!a={ b={ a=1", "a=1", "b", 1)]
    [InlineData("!a={ b=1 b={ a=1", "a=1 b=1", "", 1)]
    [InlineData("!a=1 b={", "a=1", "", 1)]
    public void A_transaction_counts_whole_and_a_waiting_app_lacks_no_value(string batches, string values, string unknown, int problems)
    {
        using var services = new ServiceCollection().BuildServiceProvider();
        var feed = new ConfigurationFeed();
        var source = new RegisterConfiguration(feed, "", "App");
        var admission = new Admission(budgetBytes: 100_000, new OptionsCatalog(feed, services), feed.Problems);

        foreach (var batch in batches.Split(' '))
        {
            admission.Apply(source, new RegisterBatch(0, batch[0] == '!', [.. batch.TrimStart('!').Split(',').Select(EventOf)]));
            admission.WasComplete |= admission.Unknown.Count == 0;
        }

        var tree = admission.Accepted.TreeOf(source);
        Assert.Equal(values, string.Join(' ', tree.Find("App").ChildKeys.Order().Select(key => $"{key}={ValueOf(key)}")));
        Assert.Equal(unknown, string.Concat(admission.Unknown.Select(id => id.Key)));
        Assert.Equal(problems, feed.Problems.List(ProblemKind.Bad).Count);

        string? ValueOf(string key) => tree.Find($"App:{key}").Top!.Value.Setting.Value;
    }

    private static RegisterEvent EventOf(string write)
    {
        var parts = write.Split('=', '@');
        var value = parts[1] == "-" ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(parts[1]);
        return new(RegisterEventKind.Put, 0, parts[0], value, parts is [_, _, [var version]] ? version : 0UL);
    }
}
