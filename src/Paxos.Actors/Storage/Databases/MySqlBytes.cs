using System.Data;
using System.Data.Common;
using System.Text.RegularExpressions;
using LinqToDB.Interceptors;

namespace Paxos.Actors.Storage;

/// <summary>Sends binary parameters to MariaDB and MySQL in Base64, which means the same in every sql_mode and character set.</summary>
/// <remarks>
/// The drivers put the bytes into the text of the statement, with backslashes. A session with NO_BACKSLASH_ESCAPES would store those, and
/// any pooled session can get that mode when the server's setting changes. Base64 needs no setting in the session, and no round trip.
/// </remarks>
/// <param name="plainAboveBytes">
/// A statement that Base64 would make larger than this keeps its plain bytes, because the server would refuse it. 0: none does.
/// </param>
internal sealed class MySqlBytes(long plainAboveBytes) : CommandInterceptor
{
    // For the columns beside the record.
    private const int BytesPerParameter = 256;

    /// <summary>Rewrites a command of MySqlConnector or MySql.Data, and returns it. Any other command stays as it is.</summary>
    public static DbCommand Encode(DbCommand command)
    {
        if (command.GetType().Name is not "MySqlCommand")
            return command;
        HashSet<string>? encoded = null;
        foreach (DbParameter parameter in command.Parameters)
        {
            if (parameter.Value is not byte[] bytes)
                continue;
            (parameter.Value, parameter.DbType, parameter.Size) = (Convert.ToBase64String(bytes), DbType.String, 0);
            (encoded ??= []).Add($"@{parameter.ParameterName.TrimStart('@')}");
        }
        if (encoded is not null)
            command.CommandText = WithDecoding(command.CommandText, encoded);
        return command;
    }

    public override DbCommand CommandInitialized(CommandEventData eventData, DbCommand command) =>
        plainAboveBytes > 0 && EncodedSizeOf(command) > plainAboveBytes ? command : Encode(command);

    private static long EncodedSizeOf(DbCommand command) => command.CommandText.Length + command.Parameters.Cast<DbParameter>()
        .Sum(parameter => BytesPerParameter + (parameter.Value is byte[] bytes ? bytes.Length * 4L / 3 : 0));

    private static string WithDecoding(string sql, HashSet<string> encoded) =>
        Regex.Replace(sql, @"@\w+", name => encoded.Contains(name.Value) ? $"FROM_BASE64({name.Value})" : name.Value);
}
