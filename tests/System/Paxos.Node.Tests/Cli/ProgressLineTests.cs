using Microsoft.Extensions.Time.Testing;

namespace Paxos.Node.Tests.Cli;

public sealed class ProgressLineTests
{
    [Theory]
    [InlineData(true, "\r[1 s] 1,500 read\r                \rwarning\n\r[1 s] 1,500 read\r                \r")]
    [InlineData(false, "warning\n")]
    public void Only_a_terminal_shows_progress_and_other_lines_replace_it(bool isTerminal, string expected)
    {
        var time = new FakeTimeProvider();
        using var screen = new StringWriter { NewLine = "\n" };
        var process = new Surroundings(screen, screen) { IsErrorTerminal = isTerminal, Time = time };
        using (var progress = new ProgressLine(process))
        {
            progress.Show(() => $"{1500:N0} read");
            time.Advance(TimeSpan.FromMilliseconds(999));
            Assert.Empty(screen.ToString());
            time.Advance(TimeSpan.FromMilliseconds(1));
            new Terminal("paxos", process, progress).Error.WriteLine("warning");
            time.Advance(TimeSpan.FromMilliseconds(250));
        }
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(expected, screen.ToString());
    }
}
