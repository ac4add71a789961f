using System.Runtime.ExceptionServices;

namespace Paxos.Actors.Registers;

/// <param name="IsReset">True if earlier changes may be missing. <paramref name="Value"/> is then the current value.</param>
public sealed record Change<T>(string Key, Versioned<T>? Value, ulong Revision, bool IsReset)
{
    /// <summary>The new value. Null: the register is absent.</summary>
    /// <exception cref="FormatException">It is <see cref="Unreadable"/>. So an unreadable key never looks deleted.</exception>
    public Versioned<T>? Value
    {
        get
        {
            if (Unreadable is not null)
                ExceptionDispatchInfo.Throw(Unreadable);
            return field;
        }
        init;
    } = Value;

    /// <summary>
    /// Not null: the register exists, but the codec has refused its value with this exception. Check this before <see cref="Value"/>. Only
    /// <see cref="IRegister{T}.WatchWithUnreadableAsync"/> and subscriptions with <c>WithUnreadable</c> deliver such changes.
    /// </summary>
    public Exception? Unreadable { get; init; }

    // The generated method would throw for an unreadable value.
    public override string ToString()
    {
        var content = Unreadable is null ? $"Value = {Value}" : $"Unreadable = {Unreadable.Message}";
        return $"Change {{ Key = {Key}, {content}, Revision = {Revision}, IsReset = {IsReset} }}";
    }
}
