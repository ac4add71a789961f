using Akka.Actor;
using Akka.Configuration;

namespace Paxos.Actors.Storage;

/// <summary>The settings of a journal plugin, with the changes that the node has made to them.</summary>
/// <param name="Path">The path of the section as the app has written it, for messages.</param>
internal sealed record PluginSection(string Path, Config Config)
{
    private const string OurPlugin = "Paxos.Actors.Storage.SqliteJournal";

    public string Provider => Config.GetString("provider-name") ?? "";

    public string ConnectionString => Config.GetString("connection-string") ?? "";

    /// <summary>True for the plugin of paxos.sqlite-journal.</summary>
    public bool IsOurs => Config.GetString("class", "").Split(',')[0].Trim() == OurPlugin;

    public bool HasDefaultTable => Config.GetString("table-mapping", "default") is "default"
        && Config.GetString("default.journal.table-name", "journal") is "journal";

    /// <summary>Returns true if the class of the plugin is <typeparamref name="T"/>, or a subclass.</summary>
    public bool Is<T>() => typeof(T).IsAssignableFrom(Type.GetType(Config.GetString("class", "")));

    public PluginSection With(Config changes) => this with { Config = changes.WithFallback(Config) };

    /// <summary>The id decides which connection a MultiDataOptionsSetup gives to the plugin.</summary>
    public PluginSection WithId(string id) => With($"plugin-id = {id}");

    /// <summary>Adds the settings as another section and returns its path, because no fallback can change a setting of the app.</summary>
    public string AddAs(ActorSystem system, string path)
    {
        system.Settings.InjectTopLevelFallback(Config.Root.AtKey(path));
        return path;
    }
}
