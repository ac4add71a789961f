using System.Data.Common;

namespace Paxos.Actors.Storage;

/// <summary>A parsed connection string. It knows the names that common drivers have for the user, the password and the server.</summary>
internal sealed class ConnectionText
{
    private static readonly string[] UserKeys = ["username", "userid", "user", "uid"];
    private static readonly string[] PasswordKeys = ["password", "pwd", "psw"];
    private static readonly string[] ServerKeys = ["host", "server", "datasource", "address", "addr", "networkaddress", "port"];
    private static readonly string[] DatabaseKeys = ["database", "db", "initialcatalog"];

    private readonly string text;

    // The keys are in lower case, and have no spaces.
    private readonly List<(string Key, string Value)> entries;

    private ConnectionText(string text, DbConnectionStringBuilder parsed)
    {
        this.text = text;
        entries = [.. parsed.Keys.Cast<string>().Select(key => (Plain(key), $"{parsed[key]}"))];
    }

    public string? User => Last(UserKeys);

    public string? Password => Last(PasswordKeys);

    public bool NamesDatabase => Last(DatabaseKeys) is not null;

    public bool IsPooled => !bool.TryParse(Last(["pooling"]), out var isOn) || isOn;

    /// <summary>Returns null if the text is empty or malformed.</summary>
    public static ConnectionText? Parse(string? text)
    {
        try
        {
            return new DbConnectionStringBuilder { ConnectionString = text } is { Count: > 0 } parsed ? new(text!, parsed) : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    public bool HasAllOf(ConnectionText other) => !other.entries.Except(entries).Any();

    public bool HasServerOf(ConnectionText other) => Agrees(other, ServerKeys.Contains);

    public bool HasDatabaseOf(ConnectionText other) => Agrees(other, DatabaseKeys.Contains);

    public bool DiffersOnlyInCredentialsFrom(ConnectionText other) =>
        Agrees(other, key => !UserKeys.Contains(key) && !PasswordKeys.Contains(key));

    /// <summary>Returns the string with these credentials. Null removes one.</summary>
    public string With(string? user, string? password)
    {
        if (user == User && password == Password)
            return text;
        var changed = new DbConnectionStringBuilder { ConnectionString = text };
        Replace(UserKeys, "User ID", user);
        Replace(PasswordKeys, "Password", password);
        return changed.ConnectionString;

        void Replace(string[] names, string usualName, string? value)
        {
            var keys = changed.Keys.Cast<string>().Where(key => names.Contains(Plain(key))).ToList();
            keys.ForEach(key => changed.Remove(key));
            if (value is not null)
                changed[keys.LastOrDefault(usualName)] = value;
        }
    }

    private static string Plain(string key) => key.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();

    private string? Last(string[] keys) => entries.FindLast(entry => keys.Contains(entry.Key)).Value is { Length: > 0 } last ? last : null;

    private bool Agrees(ConnectionText other, Func<string, bool> matters) =>
        entries.Where(entry => matters(entry.Key)).ToHashSet().SetEquals(other.entries.Where(entry => matters(entry.Key)));
}
