using System.Buffers.Binary;
using System.Collections.Immutable;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.TestKit.Tests.Changes;

[JsonDerivedType(typeof(Move), "move")]
[JsonDerivedType(typeof(Discard), "discard")]
public abstract record StockCommand(string Item);

public sealed record Move(string Item, int Count) : StockCommand(Item);

public sealed record Discard(string Item) : StockCommand(Item);

public sealed record Level(int Count, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? Before = null);

public sealed class Stock(int newestVersion)
    : StateMachine<ImmutableDictionary<string, int>, StockCommand, Level>(ImmutableDictionary<string, int>.Empty),
        IVersionedMachine<StockCommand>, IHashedMachine
{
    private int version;

    public int NewestVersion => newestVersion;

    // A sum does not depend on the order of the items.
    public ulong StateHash => State.Aggregate(0UL, (sum, item) => unchecked(sum + HashOf(item)));

    public void UseVersion(int version) => this.version = version;

    // Change 1: a new command.
    public int VersionOf(StockCommand command) => command is Discard ? 1 : 0;

    public override Level Apply(StockCommand command, in Context context)
    {
        var before = State.GetValueOrDefault(command.Item);
        var after = command is Move move ? before + move.Count : 0;
        // Change 2: another behavior.
        if (version >= 1 && after < 0)
            throw new InvalidOperationException("There are not that many.");
        State = State.SetItem(command.Item, after);
        // Change 3: a new field in the result.
        return new Level(after, Before: version >= 1 ? before : null);
    }

    // Change 4: another format of the snapshot.
    public override Action<Stream> Freeze()
    {
        var (write, isPacked) = (base.Freeze(), version >= 1);
        return stream =>
        {
            using var packed = isPacked ? new GZipStream(stream, CompressionLevel.Fastest, leaveOpen: true) : null;
            write(packed ?? stream);
        };
    }

    public override void Restore(Stream snapshot)
    {
        using var packed = version >= 1 ? new GZipStream(snapshot, CompressionMode.Decompress, leaveOpen: true) : null;
        base.Restore(packed ?? snapshot);
    }

    private static ulong HashOf(KeyValuePair<string, int> item) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(item)));
}
