using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Reports;

namespace Paxos.Node.Hosting;

/// <summary>
/// Prints Akka's log to standard output. Events below WARNING are printed only if they come from Paxos.
/// </summary>
internal sealed class ConsoleLogger : ReceiveActor
{
    private static readonly string[] ExpectedErrors = ["Disassociated", "Failed to bind", "Remoting system has been terminated abruptly"];

    private readonly NodeLog log = new(Output, Context.System.Settings.Config.GetString("paxos.log-format"));

    public ConsoleLogger()
    {
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
        Receive<LogEvent>(Print);
    }

    /// <summary>
    /// Set it before the actor system starts. Console.Out would block the logger, because .NET locks it while a write to the console waits.
    /// </summary>
    public static TextWriter Output { get; set; } = Console.Out;

    /// <summary>False: the line would tell the operator nothing.</summary>
    public static bool Shows(LogEvent entry) =>
        (entry is not (Info or Debug) || IsOurs(entry.LogClass)) && !IsAboutConnections(entry);

    /// <summary>Also false for the node's readiness, which <see cref="NodeNarrator"/> prints in the form that scripts wait for.</summary>
    public static bool Prints(LogEvent entry) => Shows(entry) && entry.LogClass != typeof(ReadinessLog);

    private void Print(LogEvent entry)
    {
        if (Prints(entry))
            log.Write(entry);
    }

    // Akka logs each attempt to connect to a peer that is down. The node itself logs that once. An address that cannot be bound has its own
    // error message.
    private static bool IsAboutConnections(LogEvent entry)
    {
        var isRemoting = entry.LogSource.StartsWith("remoting", StringComparison.Ordinal)
            || entry.LogClass.Namespace?.StartsWith("Akka.Remote", StringComparison.Ordinal) == true
            || entry.Cause?.GetType().Namespace?.StartsWith("Akka.Remote", StringComparison.Ordinal) == true;
        var message = entry.Message?.ToString() ?? "";
        return isRemoting && (entry is Warning || ExpectedErrors.Any(expected => message.StartsWith(expected, StringComparison.Ordinal)));
    }

    private static bool IsOurs(Type source) => source.Namespace?.StartsWith("Paxos", StringComparison.Ordinal) == true;
}
