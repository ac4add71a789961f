namespace Paxos.ZooKeeper.Records;

/// <summary>The errors of ZooKeeper's client protocol.</summary>
internal enum ErrorCode
{
    Ok = 0,
    RuntimeInconsistency = -2,
    ConnectionLoss = -4,
    MarshallingError = -5,
    Unimplemented = -6,
    BadArguments = -8,
    NewConfigNoQuorum = -13,
    ReconfigInProgress = -14,
    NoNode = -101,
    NoAuth = -102,
    BadVersion = -103,
    NoChildrenForEphemerals = -108,
    NodeExists = -110,
    NotEmpty = -111,
    SessionExpired = -112,
    InvalidAcl = -114,
    AuthFailed = -115,
    SessionMoved = -118,
    NotReadOnly = -119,
    NoWatcher = -121,
    ReconfigDisabled = -123,
    NotAuthenticated = -124,
    QuotaExceeded = -125,
    Throttled = -127,
}

/// <summary>A request is refused with this error.</summary>
internal sealed class RequestException(ErrorCode error) : Exception($"Refused with {error}.")
{
    public ErrorCode Error => error;
}
