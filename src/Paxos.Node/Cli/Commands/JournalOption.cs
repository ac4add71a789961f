using System.CommandLine;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.Node.Hosting;

namespace Paxos.Node.Cli;

/// <summary>The option --config of the offline commands, which finds a node's journal in a database.</summary>
internal sealed class JournalOption(string description)
{
    public PathOption Option { get; } = new("--config") { Description = description, HelpName = "FILE" };

    /// <summary>Reads the file and the variables as a node does. Returns null without the option, or for the data directory.</summary>
    /// <exception cref="UsageException">The settings are wrong, or name a journal that the CLI cannot read.</exception>
    public JournalDatabase? Read(ParseResult parsed)
    {
        if (parsed.GetValue(Option) is not { } file)
            return null;
        var environment = Environment.GetEnvironmentVariables();
        ForeignVariables.In(environment, Terminal.Of(parsed).Warn).ForEach(environment.Remove);
        var variables = EnvironmentSettings.Read(environment);
        var config = NodeFile.Parse(file, $"{NodeFile.Read(file)}\n{variables.ToHocon()}").WithFallback(PaxosExtension.DefaultConfig());
        var section = config.GetString("paxos.journal-plugin") is { Length: > 0 } named ? named : JournalChoice.SqlSection;
        try
        {
            var plugin = config.GetConfig(section);
            if (plugin is not null && JournalDatabase.Of(new PluginSection(section, plugin)) is { } database)
                return database;
            return plugin is not null && string.IsNullOrEmpty(plugin.GetString("connection-string"))
                ? null
                : throw new UsageException($"{file}: the journal {section} has no connection-string for PostgreSQL or MariaDB.");
        }
        catch (PaxosConfigurationException e)
        {
            throw new UsageException($"{file}: {e.Message}");
        }
    }
}
