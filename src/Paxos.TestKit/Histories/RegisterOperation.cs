namespace Paxos.TestKit.Histories;

internal enum RegisterAction
{
    Get,
    Put,
    Delete,
}

internal interface ITimedOperation
{
    long InvokedUs { get; }

    /// <summary>Null: the client got no answer.</summary>
    long? ReturnedUs { get; }
}

internal sealed record RegisterOperation(int Number, string Key, RegisterAction Action) : ITimedOperation
{
    // The client's name in error messages.
    public string? Client { get; init; }

    /// <summary>Unique for each new put, so that a read shows which put it sees.</summary>
    public string? Value { get; init; }

    /// <summary>The version that the key must have. 0: the key must be absent. Null: no condition.</summary>
    public ulong? Condition { get; init; }

    public long InvokedUs { get; set; }

    public long? ReturnedUs { get; set; }

    public bool Happened { get; set; }

    public bool Created { get; set; }

    /// <summary>The version of the change, or the current version if nothing changed. 0: the key is absent.</summary>
    public ulong Version { get; set; }

    public string? Read { get; set; }

    public override string ToString()
    {
        var asked = $"{Number}: {Action} {Key}{(Value is null ? "" : $" {Value}")}{(Condition is null ? "" : $" if {Condition}")}";
        var told = ReturnedUs is null ? "unknown" : Action == RegisterAction.Get ? $"{Read ?? "absent"} at {Version}" : $"{(Happened ? "done" : "not done")} at {Version}";
        return $"{asked}{(Client is null ? "" : $" at {Client}")} [{InvokedUs / 1000.0:0.0}-{ReturnedUs / 1000.0:0.0} ms]: {told}";
    }
}
