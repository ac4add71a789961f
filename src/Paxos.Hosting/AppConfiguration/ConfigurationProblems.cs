using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Paxos.Remoting;

namespace Paxos.Hosting.AppConfiguration;

internal enum ProblemKind
{
    /// <summary>A register is held back, or options are invalid. The log, the status and the health check have it.</summary>
    Bad,

    /// <summary>A register has no effect on some code. The log and the status have it.</summary>
    Ineffective,

    /// <summary>A documented rule overrides a register. Only the log has it.</summary>
    Overridden,
}

/// <summary>The current problems of an app's configuration. It logs each one once. Any thread may use it.</summary>
internal sealed partial class ConfigurationProblems
{
    private const int MaxListed = 10;

    // A reason may quote a whole value.
    private const int MaxCharacters = 2000;

    private readonly Lock gate = new();
    private readonly Dictionary<object, string>[] texts = [.. Enum.GetValues<ProblemKind>().Select(_ => new Dictionary<object, string>())];

    public ILogger Log { get; set; } = NullLogger.Instance;

    /// <param name="text">Null: the subject has no such problem.</param>
    public void Set(object subject, ProblemKind kind, string? text)
    {
        lock (gate)
        {
            var all = texts[(int)kind];
            if (text is null)
            {
                all.Remove(subject);
                return;
            }
            text = UntrustedText.Printable(text, MaxCharacters);
            if (all.GetValueOrDefault(subject) == text)
                return;
            all[subject] = text;
        }
        LogProblem(Log, kind == ProblemKind.Bad ? LogLevel.Error : LogLevel.Warning, text);
    }

    /// <summary>Returns the first texts, and then the number of the others.</summary>
    public List<string> List(ProblemKind kind)
    {
        lock (gate)
        {
            var all = texts[(int)kind];
            List<string> listed = [.. all.Values.Take(MaxListed)];
            if (all.Count > MaxListed)
                listed.Add($"The log names {all.Count - MaxListed} more such problems of the configuration.");
            return listed;
        }
    }

    [LoggerMessage("{Problem}")]
    private static partial void LogProblem(ILogger log, LogLevel level, string problem);
}
