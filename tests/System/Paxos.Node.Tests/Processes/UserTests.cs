namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class UserTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_running_cluster_gets_users_and_a_node_that_was_down_does_not_serve_a_removed_one()
    {
        Assert.Equal(0, (await CommandLineRun.Of(
            "certificates", directory.Path, "a=127.0.0.1", "b=127.0.0.1", "c=127.0.0.1", "admin", "ann")).ExitCode);
        await using var cluster = new ProcessCluster { SettingsOf = id => Settings(id, "") };
        await cluster.InitializeAsync();
        cluster.IsHttps = true;
        cluster.SettingsOf = id => Settings(id, "paxos.http-users = on");
        foreach (var id in cluster.Ids)
        {
            Assert.Equal(0, await cluster[id].SignalAsync("TERM"));
            cluster.Start(id);
        }
        await cluster.ReadyAsync(cluster.Ids);

        var token = directory["token"];
        await AsAdminAsync(cluster, "users", "add", "ann", "--write", "a/", "--write", "lock/ann/", "--save", token);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(token));
        // Every node knows the user at once.
        foreach (var id in cluster.Ids)
            Assert.Equal(0, (await AsAnnAsync(cluster, id, token)).ExitCode);

        Assert.Equal(0, (await LockAsync(cluster, "admin", "printer")).ExitCode);
        Assert.Equal(0, (await LockAsync(cluster, "ann", "ann/printer")).ExitCode);
        var locked = await LockAsync(cluster, "ann", "printer");
        Assert.Equal(1, locked.ExitCode);
        Assert.Contains("User ann has no permission 'write' for 'lock/printer'", locked.Error);

        Assert.Equal(0, await cluster["c"].SignalAsync("TERM"));
        await AsAdminAsync(cluster, "users", "remove", "ann");
        cluster.Start("c");
        await cluster.ReadyAsync("c");
        foreach (var id in cluster.Ids)
        {
            var refused = await AsAnnAsync(cluster, id, token);
            Assert.Equal(1, refused.ExitCode);
            Assert.Contains("its user was removed", refused.Error);
        }
        Assert.Contains(cluster.Ids, id => cluster[id].Printed.Contains("User admin at 127.0.0.1 added user ann."));
    }

    private Task<string> AsAdminAsync(ProcessCluster cluster, params string[] command) =>
        ProcessCluster.RunAsync(cluster.Endpoints, [.. command, "--authority", PathOf("authority"), "--certificate", PathOf("admin")]);

    private Task<CommandLineRun> AsAnnAsync(ProcessCluster cluster, string id, string token) => CommandLineRun.Of(
        "set", "a/x", "1", "--endpoints", cluster.Endpoint(id), "--authority", PathOf("authority"), "--token-file", token);

    // The command runs in the process of the tests, whose other children must not be awaited.
    private Task<CommandLineRun> LockAsync(ProcessCluster cluster, string certificate, string name) => CommandLineRun.Of(
        "lock", name, "--endpoints", cluster.Endpoints, "--authority", PathOf("authority"), "--certificate", PathOf(certificate),
        "--no-wait-for-children", "true");

    private string PathOf(string name) => directory[$"{name}.pem"];

    private string Settings(string id, string more)
    {
        var file = directory[$"{id}.conf"];
        File.WriteAllText(file, $"""
            akka.remote.dot-netty.tcp.enable-ssl = on
            akka.remote.dot-netty.tcp.ssl.certificate.path = "{HoconPath.Of(PathOf(id))}"
            paxos.tls.authority = "{HoconPath.Of(PathOf("authority"))}"
            {more}
            """);
        return file;
    }
}
