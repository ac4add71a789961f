using System.Text.Json;
using Akka.Event;
using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.Hosting;

public sealed class NodeLogTests
{
    private static readonly Error Failure = new(new IOException("The disk\nis full."), "akka://paxos/user/x", typeof(NodeLogTests), "It failed.\nTwice.");

    [Fact]
    public void Text_has_one_line_with_the_reason_and_no_stack_trace()
    {
        Assert.EndsWith("ERROR It failed. Twice. (The disk is full.)", Written(NodeLog.Text, log => log.Write(Failure)));
        Assert.Equal("ready", Written(NodeLog.Text, log => log.Write("ready")));
        Assert.Equal("warning: 1 voter", Written(NodeLog.Text, log => log.Warn("1 voter")));
    }

    [Fact]
    public void JSON_has_one_object_a_line_with_the_whole_exception()
    {
        var error = JsonElement.Parse(Written(NodeLog.Json, log => log.Write(Failure)));
        Assert.Equal(["time", "level", "message", "source", "exception"], error.EnumerateObject().Select(field => field.Name));
        Assert.Equal(Failure.Timestamp.ToUniversalTime(), error.GetProperty("time").GetDateTime());
        Assert.Equal("error", error.GetProperty("level").GetString());
        Assert.Equal("It failed.\nTwice.", error.GetProperty("message").GetString());
        Assert.Equal(typeof(NodeLogTests).FullName, error.GetProperty("source").GetString());
        Assert.Equal(Failure.Cause.ToString(), error.GetProperty("exception").GetString());
        var warning = JsonElement.Parse(Written(NodeLog.Json, log => log.Warn("1 voter")));
        Assert.Equal(("warning", "1 voter"), (warning.GetProperty("level").GetString(), warning.GetProperty("message").GetString()));
    }

    private static string Written(string format, Action<NodeLog> write)
    {
        using var output = new StringWriter();
        write(new NodeLog(output, format));
        var text = output.ToString();
        Assert.EndsWith(Environment.NewLine, text);
        return Assert.Single(text[..^Environment.NewLine.Length].Split('\n'));
    }
}
