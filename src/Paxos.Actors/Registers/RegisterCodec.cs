namespace Paxos.Actors.Registers;

/// <summary>The default codec of registers, for the calls that take or return bytes.</summary>
public static class RegisterCodec
{
    /// <summary>
    /// Returns the codec of a typed register: UTF-8 for strings, bytes as they are, and otherwise JSON with the names of enums. It also
    /// reads JSON as people write it. State machines refuse that JSON codec, because a later release of Paxos may read more with it.
    /// </summary>
    public static ICodec<T> For<T>() => Codecs.ForRegister<T>();
}
