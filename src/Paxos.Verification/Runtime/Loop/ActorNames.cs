using System.Reflection;
using Akka.Actor;
using Akka.Dispatch;

namespace Paxos.TestKit.Runtime;

/// <summary>Finds the actor of a mailbox, through a private member of Akka.NET.</summary>
internal static class ActorNames
{
    private static readonly Func<Mailbox, ActorCell?>? CellOf =
        typeof(Mailbox).GetProperty("Actor", BindingFlags.NonPublic | BindingFlags.Public | BindingFlags.Instance) is { GetMethod: { } get } cell
        && cell.PropertyType == typeof(ActorCell)
            ? get.CreateDelegate<Func<Mailbox, ActorCell?>>()
            : null;

    /// <summary>Why this version of Akka.NET does not allow it, or null.</summary>
    public static string? Problem => CellOf is null ? "Akka.NET's mailboxes have no property 'Actor'" : null;

    /// <summary>Returns null if the work is not a mailbox.</summary>
    public static ActorPath? PathOf(object work) => work is Mailbox mailbox ? CellOf?.Invoke(mailbox)?.Self.Path : null;
}
