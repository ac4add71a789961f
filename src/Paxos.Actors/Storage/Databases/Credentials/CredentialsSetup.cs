using Akka.Actor.Setup;

namespace Paxos.Actors.Storage;

/// <summary>Tells a node where the app keeps the current credentials of the journal's database. Each actor system has its own.</summary>
internal sealed class CredentialsSetup : Setup
{
    /// <summary>The connection string that the app's configuration had when the options were bound.</summary>
    public string? ConfiguredAtStart { get; init; }

    /// <summary>Returns the connection string that the app's configuration has at present.</summary>
    public Func<string?>? ReadConfigured { get; init; }

    public Func<CancellationToken, ValueTask<string>>? PasswordProvider { get; init; }

    /// <summary>The node sets this before it starts the plugin, so that the plugin and the checks have the same credentials.</summary>
    public JournalCredentials? InUse { get; set; }
}
