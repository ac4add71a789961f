using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests.Storage;

/// <summary>
/// Uses Akka.Persistence.Sql once before the specs do. Its first calls in a process compile code for seconds, which would count against the
/// timeouts of whichever spec comes first.
/// </summary>
public sealed class CompiledSqlJournal : IAsyncLifetime
{
    private const string Patient = """
        paxos.journal.circuit-breaker.call-timeout = 5m
        paxos.journal.recovery-event-timeout = 5m
        """;

    public async Task InitializeAsync()
    {
        using var temporary = new TemporaryDirectory();
        var file = temporary["journal.db"];
        SqliteFiles.Prepare(file, mayCreate: true);
        await using var host = new JournalHost(JournalHost.OfAkka, file, Patient) { Bound = TimeSpan.FromMinutes(5) };
        await host.WriteAsync("one", "a", "b");
        await host.DeleteAsync("one", 1);
        await host.ReadAsync("one");
    }

    public Task DisposeAsync() => Task.CompletedTask;
}
