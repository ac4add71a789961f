namespace Paxos.Cli.Client;

/// <summary>A server-sent event or a comment.</summary>
internal readonly record struct StreamItem(string Event, string Data, string? Comment);

// Comments are returned too, because a node reports its progress and the end of the stream in them.
internal sealed class EventStream(TextReader reader)
{
    /// <summary>Returns null at the end of the stream.</summary>
    public async Task<StreamItem?> NextAsync(CancellationToken ct)
    {
        var (name, data) = ("", (string?)null);
        while (await reader.ReadLineAsync(ct) is { } line)
        {
            if (line.Length == 0)
            {
                if (data is not null)
                    return new StreamItem(name, data, null);
                continue;
            }
            var colon = line.IndexOf(':');
            var (field, value) = colon < 0 ? (line, "") : (line[..colon], line[(colon + 1)..]);
            if (value.StartsWith(' '))
                value = value[1..];
            switch (field)
            {
                case "":
                    return new StreamItem("", "", value);
                case "event":
                    name = value;
                    break;
                case "data":
                    data = data is null ? value : $"{data}\n{value}";
                    break;
            }
        }
        return null;
    }
}
