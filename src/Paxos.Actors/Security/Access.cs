namespace Paxos.Actors.Users;

/// <summary>What a request does with a key. Each permission includes those before it.</summary>
internal enum Access
{
    Read,
    Write,
    Admin,
}
