using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;

namespace Paxos.Hosting;

/// <summary>Logs a place of the data directory that costs the node CPU time.</summary>
internal static class SpeedAdvice
{
    public static void Log(ActorSystem system)
    {
        var root = DependencyResolver.For(system).Resolver.GetService<IHostEnvironment>()?.ContentRootPath;
        if (root is { Length: > 0 } && system.TryGetExtension<PaxosExtension>(out var node) && IsInside(node.Settings.DataDirectory, root))
        {
            system.Log.Info(
                "The data directory is inside the app's content root, which .NET watches for changed settings. Each write then wakes one "
                + "more thread. To avoid that overhead, stop the node, move the directory, "
                + $"and change {nameof(PaxosOptions.DataDirectory)}.");
        }
    }

    private static bool IsInside(string path, string folder) => Path.GetRelativePath(folder, path) is var relative
        && !Path.IsPathRooted(relative)
        && relative.Split(Path.DirectorySeparatorChar)[0] is not "..";
}
