using System.Data.Common;
using System.Globalization;

namespace Paxos.Actors.Storage;

/// <summary>Gives the plugin a pool of its own, although the app may use the same connection string.</summary>
/// <remarks>
/// A driver has one pool for each distinct string. The journal's string differs in the lifetime of a pooled connection, because the drivers
/// share that keyword, and the server does not see it. MySql.Data has no application name, and a server may admit clients by that name.
/// </remarks>
internal static class OwnPool
{
    private const string Keyword = "Connection Lifetime";
    private const int NpgsqlDefaultSeconds = 3600;

    // Stands for no limit. Some drivers count milliseconds in 32 bits.
    private const int LongSeconds = 20 * 24 * 3600;

    /// <summary>Returns the plugin's string. It is unchanged if the driver has no such setting, as with SQLite's unlimited pool.</summary>
    public static string ConnectionString(JournalDatabase database, string given)
    {
        if (database.Dialect == Dialect.Sqlite || (database.Dialect == Dialect.Other && !HasKeyword(database)))
            return given;
        var text = WithoutMultiplexing(given);
        var seconds = database.IsPostgres ? NpgsqlDefaultSeconds : 0L;
        foreach (var key in text.Keys.Cast<string>().Where(IsLifetime).ToList())
        {
            _ = long.TryParse($"{text[key]}", CultureInfo.InvariantCulture, out seconds);
            text.Remove(key);
        }
        text[Keyword] = seconds == 0 ? LongSeconds : seconds + 1;
        return text.ConnectionString;
    }

    /// <summary>Returns the string for a connection outside any pool.</summary>
    public static DbConnectionStringBuilder Unpooled(string given)
    {
        var text = WithoutMultiplexing(given);
        text["Pooling"] = false;
        return text;
    }

    // Npgsql's multiplexing needs a pool, and logs in without asking for the password. Transactions gain nothing from it.
    private static DbConnectionStringBuilder WithoutMultiplexing(string given)
    {
        var text = new DbConnectionStringBuilder { ConnectionString = given };
        text.Remove("Multiplexing");
        return text;
    }

    private static bool IsLifetime(string key) =>
        key.Replace(" ", "", StringComparison.Ordinal).ToUpperInvariant() is "CONNECTIONLIFETIME" or "LOADBALANCETIMEOUT";

    private static bool HasKeyword(JournalDatabase database)
    {
        if (Drivers.IsSqlServer(database.Plugin.Provider))
            return true;
        try
        {
            using var data = database.Connect(database.ConnectionString);
            using var closed = data.DataProvider.CreateConnection(database.ConnectionString);
            var builder = DbProviderFactories.GetFactory(closed)?.CreateConnectionStringBuilder();
            if (builder is null || !builder.GetType().GetProperties().Any(property => IsLifetime(property.Name)))
                return false;
            builder[Keyword] = LongSeconds;
            return true;
        }
        catch (Exception)
        {
            // The driver refuses the keyword, or linq2db has asked a server that is down. Each driver has its own exceptions.
            return false;
        }
    }
}
