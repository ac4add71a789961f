using System.Text;

namespace Paxos.Protocol.Registers;

/// <summary>
/// One version of a register, in one array that never changes. Separate objects for the key and the numbers would need about as much
/// memory as a typical value.
/// </summary>
/// <remarks>The array has the key, the deadline plus one (so "never" is one byte), the session, and the encoded <see cref="RegisterChange"/>.</remarks>
internal readonly record struct StoredRegister
{
    // What the quota counts for a register besides its key and its value. Every release must count the same, or replicas would diverge.
    private const int OverheadBytes = 256;

    // Two registers are equal only if they share this array.
    private readonly byte[] bytes;

    /// <param name="scratch">Its content is replaced.</param>
    public StoredRegister(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong version, ulong dueMs, CanonicalWriter scratch, ulong session = 0)
    {
        scratch.Clear();
        scratch.Bytes(key);
        scratch.Number(unchecked(dueMs + 1));
        scratch.Number(session);
        // The rest must equal RegisterChange.Encode, because Change returns these bytes.
        scratch.Number(version);
        scratch.Flag(true);
        scratch.Number((ulong)value.Length);
        bytes = [.. scratch.Written, .. value];
    }

    /// <summary>In UTF-8.</summary>
    // A search reads many keys, and the length of most keys is one byte.
    public ReadOnlySpan<byte> Key => bytes[0] < 0x80 ? bytes.AsSpan(1, bytes[0]) : new CanonicalReader(bytes).Bytes();

    /// <summary>In the log's time. <see cref="ulong.MaxValue"/>: never.</summary>
    public ulong DueMs => unchecked(AfterKey().Number() - 1);

    /// <summary>The session that owns the key. 0: none.</summary>
    public ulong Session => AtSession().Number();

    public long SizeBytes => SizeOf(Encoding.UTF8.GetCharCount(Key), Value.Bytes.Length);

    public ulong Version => AtChange().Number();

    /// <summary>The notification of the write, without a copy.</summary>
    public Value Change => Last(AtChange().Remaining);

    public Value Value
    {
        get
        {
            var reader = AtChange();
            reader.Number();
            reader.Flag();
            return Last(reader.Bytes().Length);
        }
    }

    /// <summary>Returns what the quota counts for a register.</summary>
    public static long SizeOf(int keyCharacters, int valueBytes) => OverheadBytes + (sizeof(char) * keyCharacters) + valueBytes;

    public override string ToString() => ToRow().ToString();

    /// <param name="timeMs">The log's time. Null: the row reports no time to live.</param>
    /// <param name="key">The key, if the caller has it as text.</param>
    public RegisterRow ToRow(ulong? timeMs = null, string? key = null) => new(key ?? Encoding.UTF8.GetString(Key), Version, Value)
    {
        // A register that is overdue lives until the entry that deletes it, so its time to live is never 0.
        TtlMs = timeMs is { } now && DueMs is not ulong.MaxValue and var due ? (due > now ? due - now : 1) : 0,
        Session = Session,
    };

    private Value Last(int count) => new(bytes.AsMemory(bytes.Length - count));

    private CanonicalReader AfterKey()
    {
        var reader = new CanonicalReader(bytes);
        reader.Bytes();
        return reader;
    }

    private CanonicalReader AtChange()
    {
        var reader = AtSession();
        reader.Number();
        return reader;
    }

    private CanonicalReader AtSession()
    {
        var reader = AfterKey();
        reader.Number();
        return reader;
    }
}
