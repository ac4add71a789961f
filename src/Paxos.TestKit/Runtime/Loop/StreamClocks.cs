using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Implementation.Fusing;
using Akka.Streams.Stage;

namespace Paxos.TestKit.Runtime;

/// <summary>Puts the stages of Akka.Streams that read the real clock into virtual time, through their private fields.</summary>
/// <remarks>
/// A step takes no virtual time. So before a step of a stream, its stages get values for which the real time does not matter. After the
/// step, their changes are translated back.
/// </remarks>
internal static class StreamClocks
{
    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance;

    private static readonly ConditionalWeakTable<GraphStageLogic, IStageClock?> Clocks = [];

    private interface IStageClock
    {
        void BeforeStep(long now);

        void AfterStep(long now);
    }

    /// <summary>Runs an item of a dispatcher, which may be the mailbox of a stream.</summary>
    public static void Execute(IThreadPoolWorkItem work, TimeProvider clock)
    {
        if (ActorNames.CellOf(work) is not { Props.Arguments: [GraphInterpreterShell first] } cell)
        {
            work.Execute();
            return;
        }
        try
        {
            ClocksIn(cell, first).ForEach(stage => stage.BeforeStep(clock.GetTimestamp()));
        }
        finally
        {
            // Also if the run fails, because the stream must be able to stop.
            work.Execute();
        }
        ClocksIn(cell, first).ForEach(stage => stage.AfterStep(clock.GetTimestamp()));
    }

    // The actor does not exist before its first step. It also runs the substreams.
    private static List<IStageClock> ClocksIn(ActorCell cell, GraphInterpreterShell first) =>
    [
        .. (typeof(ActorCell).GetProperty("Actor", Any)?.GetValue(cell) is ActorGraphInterpreter actor
                ? Get<IEnumerable<GraphInterpreterShell>>(actor, "_activeInterpreters")
                : [first])
            .SelectMany(shell => Get<GraphStageLogic[]>(shell, "_logics").OfType<TimerGraphStageLogic>())
            .Select(logic => Clocks.GetValue(logic, ClockOf))
            .OfType<IStageClock>(),
    ];

    private static IStageClock? ClockOf(GraphStageLogic logic) => logic.GetType().Assembly != typeof(GraphStageLogic).Assembly
        ? null
        : logic.GetType().DeclaringType?.Name.Split('`')[0] switch
        {
            "Throttle" => new ThrottleClock(logic, Get<object>(logic, "_tokenBucket")),
            "Idle" or "IdleTimeoutBidi" or "BackpressureTimeout" =>
                new DeadlineClock(logic, "_nextDeadline", Get<TimeSpan>(Get<object>(logic, "_stage"), "Timeout")),
            "RestartWithBackoffSource" or "RestartWithBackoffFlow" or "RestartWithBackoffSink" =>
                new DeadlineClock(logic, "_resetDeadline", Get<RestartSettings>(logic, "_settings").MaxRestartsWithin),
            "IdleInject" => throw new SimulationException("KeepAlive sets its timer by the real clock. Merge a Source.Tick instead."),
            _ => null,
        };

    private static T Get<T>(object owner, string name) => (T)FieldOf(owner.GetType(), name).GetValue(owner)!;

    private static void Set(object owner, string name, object value) => FieldOf(owner.GetType(), name).SetValue(owner, value);

    private static FieldInfo FieldOf(Type? type, string name) => type is null
        ? throw new SimulationException($"This version of Akka.Streams has no field {name}. Update Paxos.TestKit.")
        : type.GetField(name, Any) ?? FieldOf(type.BaseType, name);

    /// <summary>The stage sees a deadline in the far past or future. If it sets another one, its timeout has begun again.</summary>
    private sealed class DeadlineClock(GraphStageLogic logic, string field, TimeSpan timeout) : IStageClock
    {
        private object? given;
        private long since;

        public void BeforeStep(long now)
        {
            since = given is null ? now : since;
            var ticks = now - since >= timeout.Ticks ? 0 : DateTime.MaxValue.Ticks;
            var type = FieldOf(logic.GetType(), field).FieldType;
            Set(logic, field, given = type == typeof(long) ? ticks : Activator.CreateInstance(type, new TimeSpan(ticks))!);
        }

        public void AfterStep(long now)
        {
            if (Get<object>(logic, field) is var current && !current.Equals(given))
                (since, given) = (now, current);
        }
    }

    /// <summary>The stage's bucket gains a token only once in two real hours, so it only counts. This class fills it.</summary>
    private sealed class ThrottleClock(GraphStageLogic logic, object bucket) : IStageClock
    {
        private const long SlowInterval = 2 * TimeSpan.TicksPerHour;
        private const string Interval = "_ticksBetweenTokens", Tokens = "_availableTokens", LastUpdate = "_lastUpdate";

        private static readonly MethodInfo ScheduleOnce =
            typeof(TimerGraphStageLogic).GetMethod(nameof(ScheduleOnce), Any, [typeof(object), typeof(TimeSpan)])!;

        private readonly long interval = Get<long>(bucket, Interval);
        private long? filledAt;

        public void BeforeStep(long now)
        {
            var gained = Math.Max(0, now - (filledAt ??= now)) / interval;
            filledAt += gained * interval;
            Set(bucket, Tokens, Math.Min(Get<long>(bucket, Tokens) + gained, Get<long>(bucket, "_capacity")));
            Set(bucket, Interval, SlowInterval);
            Set(bucket, LastUpdate, DateTime.Now.Ticks);
        }

        // A bucket that lacks tokens moves its last update to the time when it will have them.
        public void AfterStep(long now)
        {
            var lacking = (long)Math.Round((double)(Get<long>(bucket, LastUpdate) - DateTime.Now.Ticks) / Get<long>(bucket, Interval));
            filledAt = (filledAt ?? now) + (Math.Max(0, lacking) * interval);
            if (lacking > 0 && !Get<bool>(logic, "_enforcing"))
                ScheduleOnce.Invoke(logic, ["ThrottleTimer", new TimeSpan(filledAt.Value - now)]);
        }
    }
}
