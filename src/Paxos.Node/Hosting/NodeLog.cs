using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Event;

namespace Paxos.Node.Hosting;

/// <summary>Writes a node's log as text, or as one JSON object per line (<c>paxos.log-format</c>).</summary>
internal sealed class NodeLog(TextWriter output, string? format)
{
    public const string Text = "text", Json = "json";

    /// <summary>Writes a line of the program itself.</summary>
    public void Write(string line) => output.WriteLine(Own(line, format));

    public void Warn(string line) =>
        output.WriteLine(format == Json ? ToJson(new LogLine(DateTime.UtcNow, "warning", line, nameof(Paxos))) : $"warning: {Printable.Line(line)}");

    /// <summary>Writes an event of Akka's log. Text has no stack traces, because most problems of a node are not bugs.</summary>
    public void Write(LogEvent entry)
    {
        if (format == Json)
        {
            var name = entry switch { Error => "error", Warning => "warning", Info => "info", _ => "debug" };
            output.WriteLine(ToJson(new LogLine(entry.Timestamp.ToUniversalTime(), name, $"{entry.Message}", entry.LogClass.FullName ?? entry.LogSource, entry.Cause?.ToString())));
            return;
        }
        var level = entry switch { Error => "ERROR", Warning => "WARN ", _ => "INFO " };
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{entry.Timestamp.ToLocalTime():HH:mm:ss.fff} {level} {MessageOf(entry)}"));
    }

    /// <summary>Returns the message and the error in one line.</summary>
    public static string MessageOf(LogEvent entry)
    {
        var message = entry.Message?.ToString() ?? "";
        if (entry.Cause is { } cause && !message.Contains(cause.Message, StringComparison.Ordinal))
            message += $" ({cause.Message})";
        return Printable.Line(string.Join(' ', message.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)));
    }

    /// <summary>Returns a line of the program itself in the format of the log.</summary>
    public static string Own(string line, string? format) =>
        format == Json ? ToJson(new LogLine(DateTime.UtcNow, "info", line, nameof(Paxos))) : Printable.Line(line);

    private static string ToJson(LogLine line) => JsonSerializer.Serialize(line, LogJson.OneLine.LogLine);
}

/// <param name="Source">The class that wrote the line.</param>
/// <param name="Exception">With its stack trace.</param>
internal sealed record LogLine(DateTime Time, string Level, string Message, string Source, string? Exception = null);

[JsonSerializable(typeof(LogLine))]
internal sealed partial class LogJson : JsonSerializerContext
{
    public static LogJson OneLine { get; } =
        new(new JsonSerializerOptions(AdminJson.Plain(indented: false)) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull });
}
