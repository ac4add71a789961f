namespace Paxos.Actors.AppStart;

/// <summary>Tells whether an app still waits for its configuration. <c>AddPaxosConfiguration</c> registers it.</summary>
internal interface IAppWait
{
    /// <summary>Null: the app has started.</summary>
    string? Missing { get; }

    /// <summary>True while the registers are loaded, and only a write can end the wait.</summary>
    bool NeedsWrite { get; }
}
