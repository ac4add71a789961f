using System.Data.Common;
using LinqToDB.Data;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.Storage;

/// <summary>Whose session on the server a connection uses.</summary>
internal enum SessionUse
{
    /// <summary>The proof needs a second connection, which was refused.</summary>
    Unproven,
    Exclusive,

    /// <summary>A pooler gives the session to other clients between two transactions.</summary>
    Shared,
}

/// <summary>Proves that a connection to PostgreSQL has a session of its own. The proof changes nothing in any session.</summary>
internal static class PostgresSessions
{
    private const string Session = "SELECT pg_backend_pid()";
    private const int Rounds = 40;

    // A proxy such as RDS Proxy reserves the session of a client that sends SET. The rollback undoes the setting.
    private const string Reserve = "BEGIN; SET tcp_keepalives_count = 3; ROLLBACK";

    public static SessionUse Examine(JournalDatabase database)
    {
        // A server announces its process when a client connects. A pooler that chooses the process later must invent a number.
        var announced = database.Connection.GetType().GetProperty("ProcessID")?.GetValue(database.Connection);
        if (Equals(announced, database.Ask(Session)))
            return SessionUse.Exclusive;
        try
        {
            database.Run(Reserve);
            var own = database.Ask(Session);
            if (!Equals(own, database.Ask(Session)))
                return SessionUse.Shared;
            using var second = database.Connect(database.ConnectionString);
            second.Execute(Reserve);
            return KeepSessions(() => database.Ask(Session), () => second.Execute<int>(Session)) ? SessionUse.Exclusive : SessionUse.Shared;
        }
        catch (DbException) when (database.IsOpen)
        {
            return SessionUse.Unproven;
        }
    }

    /// <summary>Returns true if two clients have different sessions, and each always gets its own.</summary>
    /// <remarks>
    /// Traffic can make a shared pool pass any fixed order of queries. So a coin decides which client asks next. Whichever session the pool
    /// has ready, it is the wrong one for at least one of the two, so a shared pool passes with a probability of at most 2^-40.
    /// </remarks>
    public static bool KeepSessions(Func<object?> askFirst, Func<object?> askSecond)
    {
        var (first, second) = (askFirst(), askSecond());
        var coins = new byte[Rounds];
        Platform.Real.FillUnique(coins);
        return !Equals(first, second) && coins.All(coin => coin % 2 == 0 ? Equals(first, askFirst()) : Equals(second, askSecond()));
    }
}
