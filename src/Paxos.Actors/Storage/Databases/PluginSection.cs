using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Sql.Journal;

namespace Paxos.Actors.Storage;

/// <summary>The settings of a journal plugin, with the changes that the node has made to them.</summary>
/// <param name="Path">The path of the section as the app has written it, for messages.</param>
internal sealed record PluginSection(string Path, Config Config)
{
    private const string OurPlugin = "Paxos.Actors.Storage.SqliteJournal";
    private const string ReadIsolation = "read-isolation-level";

    public bool IsChanged { get; private init; }

    /// <summary>Null: the credentials in the <see cref="ConnectionString"/> never change.</summary>
    public JournalCredentials? Credentials { get; init; }

    public string Provider => Config.GetString("provider-name") ?? "";

    public string ConnectionString => Config.GetString("connection-string") ?? "";

    /// <summary>True for the plugin of paxos.sqlite-journal.</summary>
    public bool IsOurs => Config.GetString("class", "").Split(',')[0].Trim() == OurPlugin;

    public bool HasDefaultTable => Config.GetString("table-mapping", "default") is "default"
        && Config.GetString("default.journal.table-name", "journal") is "journal";

    /// <summary>Returns the text as a string of HOCON.</summary>
    public static string Quoted(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    /// <summary>Returns true if the class of the plugin is <typeparamref name="T"/>, or a subclass.</summary>
    public bool Is<T>() => typeof(T).IsAssignableFrom(Type.GetType(Config.GetString("class", "")));

    public PluginSection With(Config changes) => this with { Config = changes.WithFallback(Config), IsChanged = true };

    public PluginSection With(string setting, string value) => With($"{setting} = {Quoted(value)}");

    public PluginSection WithSchema(string schema) => With(
        $"{Config.GetString("table-compatibility-mode") ?? Config.GetString("table-mapping", "default")}.schema-name", schema);

    /// <summary>
    /// Returns settings whose reads see only committed records. The section paxos.journal permits dirty reads, for SQLite. In another
    /// database, a role would then recover a vote that is rolled back later.
    /// </summary>
    public PluginSection WithCommittedReads() =>
        Config.GetString(ReadIsolation) is "read-committed" or "repeatable-read" or "serializable" or "snapshot"
            ? this
            : With(ReadIsolation, "read-committed");

    /// <summary>Returns settings with <see cref="SqlJournal"/> in place of its base class, which lacks the check of bytes.</summary>
    public PluginSection WithByteCheck() => Type.GetType(Config.GetString("class", "")) == typeof(SqlWriteJournal)
        ? With("class", typeof(SqlJournal).AssemblyQualifiedName!)
        : this;

    /// <summary>The id decides which connection a MultiDataOptionsSetup gives to the plugin.</summary>
    public PluginSection WithId(string id) => With("plugin-id", id);

    /// <summary>Adds the settings as another section and returns its path, because no fallback can change a setting of the app.</summary>
    public string AddAs(ActorSystem system, string path)
    {
        system.Settings.InjectTopLevelFallback(Config.Root.AtKey(path));
        return path;
    }

    /// <summary>
    /// Returns the path of a section with these settings. A copy keeps the plugin's id, and with it the app's DataOptions.
    /// </summary>
    public string AddIfChanged(ActorSystem system) => IsChanged ? AddAs(system, "paxos-changed-journal") : Path;
}
