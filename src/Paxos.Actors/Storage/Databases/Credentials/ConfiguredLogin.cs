namespace Paxos.Actors.Storage;

/// <summary>The credentials for the database that the node has opened.</summary>
/// <param name="NeedsRestart">True if the app's configuration also has a change that the node does not apply.</param>
internal sealed record Login(string? User, string? Password, bool NeedsRestart = false);

/// <summary>Follows the connection string in the app's configuration, which may reload at any time. Any thread may use it.</summary>
/// <remarks>Invariant: a value that is missing, malformed or meant for another database never replaces the last credentials.</remarks>
internal sealed class ConfiguredLogin
{
    private readonly Lock gate = new();
    private readonly Func<string?>? read;

    // Null: the node does not take its connection string from the configuration.
    private readonly ConnectionText? first;

    private string? seen;
    private Login login;

    /// <param name="inUse">The string of the plugin. The app's code may have replaced the configured one, or added to it.</param>
    /// <param name="atStart">The configured string from which the options were made.</param>
    /// <param name="read">Returns the configured string.</param>
    public ConfiguredLogin(string inUse, string? atStart, Func<string?>? read)
    {
        var used = ConnectionText.Parse(inUse);
        (this.read, seen, login) = (read, atStart, new Login(used?.User, used?.Password));
        first = ConnectionText.Parse(atStart) is { } configured && used?.HasAllOf(configured) == true ? configured : null;
    }

    public bool IsFollowed => first is not null;

    public Login Current
    {
        get
        {
            lock (gate)
            {
                if (first is null || Read() is var text && text == seen)
                    return login;
                seen = text;
                return login = ConnectionText.Parse(text) is { } next ? After(first, next) : login;
            }
        }
    }

    // A password belongs to a user of one server. Another user may have rights only in the other database that the string names.
    private Login After(ConnectionText start, ConnectionText next)
    {
        var user = next.User ?? login.User;
        // If the string names no database, the user decides it. PostgreSQL takes the one with the user's name.
        var mayLeadElsewhere = user != login.User && !(start.NamesDatabase && next.HasDatabaseOf(start));
        var isForThisDatabase = next.HasServerOf(start) && !mayLeadElsewhere;
        var isComplete = next.Password is not null || start.Password is null;
        var credentials = isForThisDatabase && isComplete ? new Login(user, next.Password ?? login.Password) : login;
        return credentials with { NeedsRestart = mayLeadElsewhere || !next.DiffersOnlyInCredentialsFrom(start) };
    }

    private string? Read()
    {
        try
        {
            return read?.Invoke();
        }
        catch (Exception)
        {
            // A source of the configuration may fail while it reloads, and the host disposes the configuration when it ends.
            return null;
        }
    }
}
