using Akka;
using Akka.Actor;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Network;

/// <summary>Tells an app's messages from those of Paxos and Akka.NET.</summary>
internal static class AppMessages
{
    /// <summary>Returns the app's message without its envelopes, or null.</summary>
    public static object? In(object? message) => ActorMessage.LayersOf(message).LastOrDefault() is { } content
        && (content is Status or Done || IsOfApp(content.GetType()))
            ? content
            : null;

    /// <summary>Returns true if the message or an envelope is a matching T. <see cref="object"/> stands for all of the app's.</summary>
    public static bool Contains<T>(object message, Func<T, bool> matches) => typeof(T) == typeof(object)
        ? In(message) is T content && matches(content)
        : ActorMessage.LayersOf(message).OfType<T>().Any(matches);

    // The envelope of Akka.Delivery is generic, and does not show its content.
    private static bool IsOfApp(Type type) => !LibraryCode.Contains(type.Assembly) || Array.Exists(type.GenericTypeArguments, IsOfApp);
}
