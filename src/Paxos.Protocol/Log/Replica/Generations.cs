namespace Paxos.Protocol.Log;

/// <summary>
/// The generations of commands that a log refuses (<see cref="Command.Revoke"/>). All clients share one number, so the log keeps nothing
/// for a single client, and has nothing to forget. A client whose command is refused sends it again in the next generation.
/// </summary>
internal sealed class Generations
{
    // No client can use up the numbers.
    private const ulong MaxStep = 1 << 20;

    public ulong RevokedThrough { get; set; }

    /// <summary><see cref="RevokedThrough"/> as the value of a result.</summary>
    public Value Encoded => Encode(RevokedThrough);

    public static Value Encode(ulong generation)
    {
        var writer = new CanonicalWriter(CanonicalWriter.MaxNumberBytes);
        writer.Number(generation);
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are not a number.</exception>
    public static ulong Decode(Value result) => new CanonicalReader(result.Bytes.Span).Number();

    public void Revoke(ulong generation) => RevokedThrough = Math.Clamp(generation, RevokedThrough, RevokedThrough + MaxStep);

    /// <summary>Returns null if a command of this generation may be applied.</summary>
    public Result? Refuse(ulong generation) =>
        generation > 0 && generation <= RevokedThrough ? new Result(ResultKind.Revoked, Encoded) : null;
}
