namespace Paxos.Actors.Limits;

/// <summary>
/// Counts the bytes that many holders, such as watchers or connections, keep in memory together. Any thread may use it.
/// </summary>
internal sealed class SharedBuffer(long maxBytes)
{
    // A part is large if it holds more than the limit divided by this number.
    private const int LargePartDivisor = 64;

    private long bytes;

    public long MaxBytes => maxBytes;

    public long Bytes => Interlocked.Read(ref bytes);

    /// <summary>Limits this buffer and others together. Null: only its own limit applies.</summary>
    public SharedBuffer? Pool { get; init; }

    /// <summary>How often the <see cref="Pool"/> counts each byte.</summary>
    public int Copies { get; init; } = 1;

    // The pool matters only when it is exhausted. Otherwise one full buffer would stop the large holders of the others.
    private double Load => Math.Max((double)Bytes / maxBytes, Pool?.Load is >= 1.0 and var shared ? shared : 0);

    public Part NewPart() => new(this);

    private void Add(long change)
    {
        Interlocked.Add(ref bytes, change);
        Pool?.Add(change * Copies);
    }

    /// <summary>The bytes of one holder.</summary>
    internal sealed class Part(SharedBuffer all)
    {
        private readonly Lock gate = new();
        private long held;
        private bool isClosed;

        public long Bytes => Volatile.Read(ref held);

        /// <summary>The bytes of all parts, divided by the limit.</summary>
        public double TotalLoad => all.Load;

        /// <summary>
        /// True if the holder must add nothing. Large parts are full at half of the limit, so that a few slow holders leave room for the
        /// others. An empty part is never full, so every holder makes progress.
        /// </summary>
        public bool IsFull => TotalLoad switch
        {
            >= 1.0 => Bytes > 0,
            >= 0.5 => Bytes > all.MaxBytes / LargePartDivisor,
            _ => false,
        };

        /// <param name="change">Negative: the holder has released bytes.</param>
        public void Add(long change)
        {
            lock (gate)
                Change(change);
        }

        public void Set(long count)
        {
            lock (gate)
                Change(count - held);
        }

        /// <summary>Releases all bytes of this part. Later changes are ignored.</summary>
        public void Close()
        {
            lock (gate)
            {
                Change(-held);
                isClosed = true;
            }
        }

        private void Change(long change)
        {
            if (isClosed || change == 0)
                return;
            Volatile.Write(ref held, held + change);
            all.Add(change);
        }
    }
}
