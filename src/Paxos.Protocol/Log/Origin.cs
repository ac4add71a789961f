namespace Paxos.Protocol.Log;

/// <summary>
/// The number that an app outside the cluster has given to a write. The app may send copies of the write through several members, and the
/// log applies only one (<see cref="AppWrites"/>).
/// </summary>
/// <param name="App">Random, and different for each user.</param>
/// <param name="Number">Higher for each later write of the app, in all groups. Numbers may be missing.</param>
/// <param name="EndedThrough">The app waits for none of its writes up to this number.</param>
/// <param name="SinceMs">No copy of the write was applied before this time of the log.</param>
/// <param name="IsRepeat">False for the first copy that the app has sent, whenever it arrives.</param>
internal sealed record Origin(UInt128 App, ulong Number, ulong EndedThrough, ulong SinceMs, bool IsRepeat)
{
    /// <summary>An estimate of the encoded size.</summary>
    public const int Bytes = 36;

    public void Write(CanonicalWriter writer)
    {
        writer.Incarnation(new Incarnation(App));
        writer.Number(Number);
        writer.Number(EndedThrough);
        writer.Number(SinceMs);
        writer.Flag(IsRepeat);
    }

    public static Origin Read(ref CanonicalReader reader) =>
        new(reader.Incarnation().Number, reader.Number(), reader.Number(), reader.Number(), reader.Flag());
}
