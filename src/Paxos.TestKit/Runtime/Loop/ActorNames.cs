using System.Reflection;
using Akka.Actor;
using Akka.Dispatch;

namespace Paxos.TestKit.Runtime;

/// <summary>Finds the actor of a mailbox, through a private member of Akka.NET.</summary>
internal static class ActorNames
{
    private static readonly Func<Mailbox, ActorCell?>? ReadCell =
        typeof(Mailbox).GetProperty("Actor", BindingFlags.NonPublic | BindingFlags.Public | BindingFlags.Instance) is { GetMethod: { } get } cell
        && cell.PropertyType == typeof(ActorCell)
            ? get.CreateDelegate<Func<Mailbox, ActorCell?>>()
            : null;

    /// <summary>Why this version of Akka.NET does not allow it, or null.</summary>
    public static string? Problem => ReadCell is null ? "Akka.NET's mailboxes have no property 'Actor'" : null;

    /// <summary>Returns null if the work is not a mailbox.</summary>
    public static ActorPath? PathOf(object work) => CellOf(work)?.Self.Path;

    /// <inheritdoc cref="PathOf"/>
    public static ActorCell? CellOf(object work) => work is Mailbox mailbox ? ReadCell?.Invoke(mailbox) : null;
}
