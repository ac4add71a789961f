using System.Runtime.CompilerServices;

namespace Paxos.Actors.Exceptions;

/// <summary>The error of an interface's default method, which lets an app's own implementation compile without that method.</summary>
internal static class Unsupported
{
    public static NotSupportedException By(object implementation, [CallerMemberName] string method = "") =>
        new($"{implementation.GetType()} does not implement {method}.");
}
