using LinqToDB;
using LinqToDB.Data;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>Shows that all byte values come back unchanged through the plugin's connections.</summary>
/// <remarks>It stores nothing, and needs no privilege. <see cref="DatabaseLayout"/> checks the type of the column.</remarks>
/// <param name="options">The options with which the plugin writes.</param>
internal sealed class ByteCheck(DataOptions options)
{
    // Each value also stands before a backslash and before a quote, because a character set may join two bytes.
    private static readonly byte[] Sample =
        [.. Enumerable.Range(0, 256).SelectMany(value => (byte[])[(byte)value, (byte)'\\', (byte)value, (byte)'\''])];

    private volatile bool isDone;

    /// <summary>Asks the database, unless an earlier call has succeeded.</summary>
    /// <exception cref="PaxosConfigurationException">Other bytes have come back.</exception>
    public async Task PassAsync(CancellationToken cancellation)
    {
        if (isDone)
            return;
        using var data = new DataConnection(options);
        var connection = await data.OpenDbConnectionAsync(cancellation).ConfigureAwait(false);
        var (sent, found) = (Sample, (byte[]?)null);
        try
        {
            found = await data.SelectAsync(() => Sql.AsSql(sent), cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException
            && connection.State == System.Data.ConnectionState.Open && Drivers.DialectOf(data.DataProvider.Name) == Dialect.Other)
        {
            // An unknown database may refuse this query, and yet hold a journal. The node warns that it is not checked.
            isDone = true;
            return;
        }
        if (!Sample.AsSpan().SequenceEqual(found))
        {
            throw new PaxosConfigurationException(
                "The database returns other bytes than this node has sent, so this node does not vote. Check the settings of the driver, "
                + "and any proxy or interceptor between this node and the database.");
        }
        isDone = true;
    }
}
