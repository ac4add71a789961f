using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence.Sql.Config;
using LinqToDB;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests;

/// <summary>
/// A cluster of one in an actor system of its own, in real time. Unlike the nodes of the test kit, it can have DataOptions.
/// </summary>
internal sealed class AppNode(ActorSystem system) : IAsyncDisposable
{
    public PaxosExtension Paxos => PaxosExtension.For(system);

    public IReadOnlyList<string> Notices => Paxos.Status.Notices;

    public string PluginConnectionString => system.Settings.Config.GetString($"{Paxos.Journal.Plugin}.connection-string");

    /// <summary>The answers to the five questions, in their order and in the words of the manual.</summary>
    public string Answers => string.Join(' ', Enum.GetValues<JournalQuestion>().Select(question =>
        $"{Paxos.Journal.Findings.Where(finding => finding.Question == question).Max(finding => finding.Answer)}".ToLowerInvariant()));

    /// <summary>Returns the settings of paxos.journal with this connection.</summary>
    public static string Sql(string provider, string connection) =>
        $"paxos.journal {{ provider-name = \"{provider}\", connection-string = {PluginSection.Quoted(connection)} }}";

    /// <param name="options">The connection of paxos.journal, if its settings do not name one.</param>
    public static async Task<AppNode> StartAsync(string directory, string settings, DataOptions? options = null)
    {
        var port = FreePorts.Take(1)[0];
        var config = ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
            paxos { node = a, bootstrap = on, leases = off, members.a.address = "127.0.0.1:{{port}}", operation-timeout = 60s }
            paxos.data-dir = {{PluginSection.Quoted(directory)}}
            {{SpecJournal.Sql}}
            {{settings}}
            """).WithFallback(PaxosExtension.RemotingConfig());
        var named = new MultiDataOptionsSetup();
        if (options is not null)
            named.AddDataOptions("paxos.journal", options);
        var node = new AppNode(ActorSystem.Create("paxos", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), named)));
        try
        {
            using var bound = new CancellationTokenSource(Eventually.Bound);
            await node.Paxos.ReadyAsync(bound.Token);
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns why the node does not start.</summary>
    public static async Task<string> RefusalAsync(string directory, string settings, DataOptions? options = null) =>
        (await Assert.ThrowsAsync<PaxosConfigurationException>(() => StartAsync(directory, settings, options))).Message;

    /// <summary>Starts a node with a copy of the files that identify the running node of another directory.</summary>
    public static Task<AppNode> StartCopyAsync(string original, string directory, string settings, DataOptions? options = null)
    {
        Directory.CreateDirectory(directory);
        foreach (var file in ((string[])["identity", "protocols", "own-table"]).Where(file => File.Exists(Path.Combine(original, file))))
            File.Copy(Path.Combine(original, file), Path.Combine(directory, file));
        var store = Path.Combine(directory, DataDirectory.StoreName);
        SqliteFiles.With(Path.Combine(original, DataDirectory.StoreName), open => SqliteFiles.Ask(open, $"VACUUM INTO '{store}'"));
        return StartAsync(directory, settings, options);
    }

    public Task HasNoticeAsync(string words) => Eventually.HoldsAsync(
        () => Notices.Any(notice => notice.Contains(words, StringComparison.Ordinal)),
        () => $"no '{words}' in {string.Join(' ', Notices)}");

    public Task HasNoNoticeAsync() => Eventually.HoldsAsync(() => Notices.Count == 0, () => string.Join(' ', Notices));

    public async ValueTask DisposeAsync()
    {
        var started = system.TryGetExtension<PaxosExtension>(out var paxos) ? paxos : null;
        await system.Terminate();
        await Eventually.HoldsAsync(() => started?.HasClosedDirectory != false, () => "the directory stays open");
    }
}
