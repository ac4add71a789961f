namespace Paxos.Protocol.Registers;

/// <summary>The data of a <see cref="RegisterMachine"/>.</summary>
/// <remarks>Invariant: the session of every register exists, and knows that register.</remarks>
internal sealed class RegisterState
{
    private readonly CanonicalWriter scratch = new(capacity: 0);

    public RegisterTable Registers { get; } = new();

    /// <summary>The highest fencing token of each key, as the version of an empty register. It outlives the key.</summary>
    public RegisterTable Fences { get; } = new();

    public KeySessions Sessions { get; } = new();

    public long SizeBytes => Registers.SizeBytes + Fences.SizeBytes + Sessions.SizeBytes;

    public void Put(RegisterTable.Place place, StoredRegister register)
    {
        if (place.Found is { } old)
            Sessions.Detach(old);
        Registers.Set(place, register);
        Sessions.Attach(register);
    }

    public void Remove(RegisterTable.Place place)
    {
        Sessions.Detach(place.Found!.Value);
        Registers.Remove(place);
    }

    public void SetFence(ReadOnlySpan<byte> key, ulong token) =>
        Fences.Set(Fences.Locate(key), new StoredRegister(key, [], token, ulong.MaxValue, scratch));

    /// <summary>Returns the deleted registers.</summary>
    public RegisterTable DeletePrefix(string prefix)
    {
        var deleted = Registers.Cut(prefix);
        Sessions.DetachLater(deleted);
        return deleted;
    }

    /// <summary>Returns the deleted registers.</summary>
    public RegisterTable End(KeySession session)
    {
        var deleted = new RegisterTable();
        foreach (var register in Sessions.Remove(session))
        {
            var place = Registers.Locate(register.Key);
            if (place.Found != register)
                continue;
            Registers.Remove(place);
            deleted.Set(deleted.Locate(register.Key), register);
        }
        return deleted;
    }

    /// <summary>Returns why the session or the fencing token of a command or step cannot be used, or null.</summary>
    public RegisterRefusal? Refuse(RegisterCommand command, string user)
    {
        if (command.Fence != 0 && Fences.Find(command.Key) is { Version: var highest } && highest > command.Fence)
            return new RegisterRefusal(RefusalKind.StaleToken, highest, command.Key);
        if (command.Session == 0)
            return null;
        var kind = RefusalOf(Sessions.Find(command.Session), command, user);
        return kind is null ? null : new RegisterRefusal(kind.Value, command.Session);
    }

    /// <summary>Returns why the user's command cannot use the session, or null.</summary>
    /// <param name="session">Null: there is no such session.</param>
    public static RefusalKind? RefusalOf(KeySession? session, RegisterCommand command, string user) => (session, command) switch
    {
        (null, RegisterCommand.OpenSession) => null,
        (_, RegisterCommand.OpenSession) => RefusalKind.SessionExists,
        (null, _) or ({ IsRevoked: true }, not RegisterCommand.CloseSession) => RefusalKind.SessionEnded,
        ({ User: var owner }, _) => user.Length > 0 && user != owner ? RefusalKind.SessionOfOtherUser : null,
    };

    /// <summary>Returns by how much a put or a delete would change <see cref="SizeBytes"/>.</summary>
    public long GrowthOf(RegisterCommand step)
    {
        var current = Registers.Find(step.Key);
        if (step is RegisterCommand.Get || !step.Allows(current?.Version ?? 0))
            return 0;
        var fence = step.Fence != 0 && Fences.Find(step.Key) is null ? StoredRegister.SizeOf(step.Key.Length, 0) : 0;
        return fence + (step is RegisterCommand.Put put ? StoredRegister.SizeOf(put.Key.Length, put.Value.Bytes.Length) : 0) - (current?.SizeBytes ?? 0);
    }
}
