using System.CommandLine;
using System.Text.RegularExpressions;

namespace Paxos.Node.Cli;

/// <summary><c>paxos certificates DIRECTORY NAME=HOST...</c></summary>
internal static class CertificatesCommand
{
    private const string Names = "NAME=HOST";

    // As long as possible, because a cluster stops if nobody renews its certificates in time. Apple's systems refuse a certificate that is
    // valid for more than 825 days, and ours begin an hour early.
    private const int DefaultDays = 824;
    private const int MaxDays = 3650;

    public static Command Create()
    {
        var directory = new PathArgument("DIRECTORY")
        {
            Description = "Directory for the files. If it has no authority yet, one is created",
        };
        var holders = new Argument<string[]>(Names)
        {
            Description = "A node and the address of its machine, as in a=10.0.0.1. A name alone is that of a client",
            Arity = ArgumentArity.OneOrMore,
        };
        var days = NumberOption.Create("--days", $"Days until the certificates expire. macOS and iOS refuse more than {DefaultDays}", DefaultDays, 1, MaxDays);
        var command = new Command("certificates", "Create the certificates for TLS") { directory, holders, days };
        command.SetAction(async (parsed, _) =>
        {
            var files = new CertificateDirectory(parsed.GetRequiredValue(directory));
            if (parsed.GetRequiredValue(directory) is var path && path.Contains('=') && Path.GetFileName(path) == path)
                throw new UsageException($"DIRECTORY comes first, and '{path}' looks like a node. For a directory, write ./{path}.");
            var added = Parse(parsed.GetRequiredValue(holders));
            var until = files.Add(added, parsed.GetRequiredValue(days));
            await PrintAsync(parsed.InvocationConfiguration.Output, files, added, until);
            return ExitCode.Done;
        });
        return command;
    }

    private static List<Holder> Parse(string[] words)
    {
        var holders = new List<Holder>();
        // As in --members, one word may name several nodes.
        foreach (var word in words.SelectMany(word => Regex.Split(word, "[,;] *(?=[^,;=]+=)")))
        {
            var (name, hosts) = word.Split('=', 2) is [var id, var list] ? (id, list) : (word, null);
            NodeIds.Check(name, Names);
            var holder = new Holder(name, hosts?.Split(',', StringSplitOptions.TrimEntries) ?? []);
            if (holder.File is CertificateDirectory.AuthorityFile or CertificateDirectory.KeyFile)
                throw new UsageException($"{Names}: the authority uses the file {holder.File}. Choose another name.");
            if (holder.Hosts.FirstOrDefault(host => Uri.CheckHostName(host) == UriHostNameType.Unknown) is { } wrong)
                throw new UsageException($"{Names}: '{word}': '{wrong}' is neither a host name nor an address. Write it without a port.");
            if (holders.Exists(other => other.Name == name))
                throw new UsageException($"{Names}: '{name}' is there twice.");
            holders.Add(holder);
        }
        return holders;
    }

    private static async Task PrintAsync(TextWriter output, CertificateDirectory files, List<Holder> added, DateTimeOffset until)
    {
        List<(string File, string Text)> lines = [(CertificateDirectory.AuthorityFile, "the authority. Copy it to every node and client")];
        lines.AddRange(added.Select(holder => (holder.File, holder.IsNode
            ? $"node {holder.Name} ({string.Join(", ", holder.Hosts)}). Copy it to this machine only"
            : $"client {holder.Name}. Copy it to this client only")));
        lines.Add((CertificateDirectory.KeyFile, "signs new certificates. Keep it in a safe place, and not on a node"));
        var width = lines.Max(line => files.PathOf(line.File).Length);
        foreach (var (file, text) in lines)
            await output.WriteLineAsync($"{files.PathOf(file).PadRight(width)}  {text}");
        var example = added.Find(holder => holder.IsNode) ?? added[0];
        await output.WriteLineAsync($"""

            The certificates expire on {until:yyyy-MM-dd}. To use them, start each {(example.IsNode ? "node" : "command")} with
              --certificate {example.File} --authority {CertificateDirectory.AuthorityFile}
            """);
        if (example.IsNode)
            await output.WriteLineAsync("or with the same settings in its file, as in hocon/node-a.conf.");
    }
}
