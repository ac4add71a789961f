using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;

namespace Paxos.Hosting;

/// <summary>Logs the choices of an app that cost its node CPU time. They belong to the app, so Paxos does not change them.</summary>
internal static class SpeedAdvice
{
    public static void Log(ActorSystem system)
    {
        if (system.Scheduler is HashedWheelTimerScheduler)
        {
            system.Log.Info(
                "Akka's scheduler wakes up with every tick, which takes most of an idle node's CPU time. To save it, set the option "
                + $"{nameof(PaxosOptions.UseSleepingScheduler)} of WithPaxos.");
        }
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
