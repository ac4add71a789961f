using System.Text.RegularExpressions;
using Akka.Event;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Tests;

public sealed class NoticesTests
{
    private readonly Notices notices = new();
    private readonly Lines log = new();

    [Fact]
    public void A_notice_is_logged_once_until_it_is_cleared_and_the_status_has_its_last_text()
    {
        notices.Raise(NoticeTopic.Damage, new Notice("file", "first"), log);
        notices.Raise(NoticeTopic.Damage, new Notice("file", "second") { WhenCleared = "repaired" }, log);
        Assert.Equal(["second"], notices.InStatus());

        Assert.True(notices.Clear(NoticeTopic.Damage, "file", log));
        Assert.False(notices.Clear(NoticeTopic.Damage, "file", log));
        Assert.Empty(notices.InStatus());
        notices.Raise(NoticeTopic.Damage, new Notice("file", "third"), log);
        Assert.Equal(["first", "repaired", "third"], log.All);
    }

    [Fact]
    public void A_patient_notice_is_logged_only_if_it_lasts()
    {
        foreach (var text in (string[])["short", "short", "long", "long", "long", "long", "short"])
            notices.Replace(NoticeTopic.Peers, [new Notice(text) { RaisesUntilLogged = 3 }], log);

        Assert.Equal(["long"], log.All);
        Assert.Equal(["short"], notices.InStatus());
    }

    [Fact]
    public void A_notice_may_be_only_in_the_log_or_only_in_the_status()
    {
        notices.Raise(NoticeTopic.Quarantines, new Notice("shown") { Level = null }, log);
        notices.Replace(NoticeTopic.Journal, [new Notice("logged") { IsInStatus = false }, new Notice("both")], log);

        Assert.Equal(["logged", "both"], log.All);
        Assert.Equal(["both", "shown"], notices.InStatus());
    }

    [Fact]
    public void A_repeating_failure_is_shown_if_it_lasts_and_ends_by_itself()
    {
        var now = TimeSpan.Zero;
        var timed = new Notices(() => now);
        var notice = new Notice("fails") { ShownAfter = TimeSpan.FromSeconds(20), EndsAfter = TimeSpan.FromSeconds(15) };
        var shown = new List<int>();
        foreach (var isRaised in (bool[])[true, true, true, false, false, true])
        {
            now += TimeSpan.FromSeconds(10);
            if (isRaised)
                timed.Raise(NoticeTopic.Roles, notice, log);
            shown.Add(timed.InStatus().Count);
        }

        Assert.Equal([0, 0, 1, 1, 0, 0], shown);
        Assert.Equal(["fails", "fails"], log.All);
    }

    [Fact]
    public void A_notice_that_needs_no_action_counts_as_info()
    {
        notices.Replace(NoticeTopic.Journal, [new Notice("unchecked") { AlertsFor = TimeSpan.Zero }, new Notice("not durable")], log);

        Assert.Equal([NoticeTopic.Info, NoticeTopic.Journal], notices.InMetric());
    }

    [Fact]
    public void Each_topic_has_a_row_in_the_manual_and_each_but_info_has_an_alert_rule()
    {
        var folder = Path.Combine(Repository.Root, "docs", "operations");
        var rules = File.ReadAllText(Path.Combine(folder, "monitoring", "alerts.yaml"));
        // Skips the rules above PaxosNotice. If they name a topic, they do not alert on it.
        var ofNotices = rules[rules.IndexOf("- alert: PaxosNotice", StringComparison.Ordinal)..];
        var watched = Regex.Matches(ofNotices, "paxos_topic=~?\"([^\"]+)\"").SelectMany(match => match.Groups[1].Value.Split('|'));
        var manual = File.ReadAllText(Path.Combine(folder, "troubleshooting.md"));
        var labels = Notices.Labels.Select(each => each.Label).ToList();

        Assert.Equal(labels.Except(["info"]).Order(), watched.Order());
        Assert.All(labels, label => Assert.Contains($"\n| `{label}` |", manual, StringComparison.Ordinal));
    }

    internal sealed class Lines() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public List<string> All { get; } = [];

        public override bool IsDebugEnabled => true;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => All.Add($"{message}");
    }
}
