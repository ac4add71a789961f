using System.Reflection;
using Akka.Util;

namespace Paxos.TestKit.Runtime;

/// <summary>Seeds the random numbers that Akka.NET and .NET keep for each thread, through their private members.</summary>
internal static class ThreadRandom
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    /// <summary>If a member is missing, its numbers stay random, and the tests of the constructs fail.</summary>
    public static void Seed(int seed)
    {
        var random = new SeededRandom(~(ulong)seed);
        // Jitter, random routers and the numbers of actors.
        (typeof(ThreadLocalRandom).GetField("_rng", Private)?.GetValue(null) as ThreadLocal<Random>)?.Value = random.Fork();
        // The first draw creates the state of this thread.
        _ = Random.Shared.Next();
        var shared = Random.Shared.GetType().GetField("t_random", Private)?.GetValue(null);
        foreach (var word in shared?.GetType().GetFields(BindingFlags.NonPublic | BindingFlags.Instance) ?? [])
        {
            if (word.FieldType == typeof(ulong))
                word.SetValue(shared, (ulong)random.NextInt64());
        }
    }
}
