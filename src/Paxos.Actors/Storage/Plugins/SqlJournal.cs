using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Persistence;
using Akka.Persistence.Sql.Journal;

namespace Paxos.Actors.Storage;

/// <summary>The journal of Akka.Persistence.Sql, whose writes continue on its dispatcher instead of the thread pool.</summary>
/// <remarks>The plugin awaits its queue and then the result, which would be two hand-overs between threads.</remarks>
[SuppressMessage("Performance", "CA1812", Justification = "Akka makes it, by the name in reference.conf.")]
internal sealed class SqlJournal(Config section) : SqlWriteJournal(section)
{
    private readonly DispatcherContext continuations = new(Context.Dispatcher);

    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        // .NET restores the caller's context at the first await.
        SynchronizationContext.SetSynchronizationContext(continuations);
        try
        {
            return await base.WriteMessagesAsync(messages, cancellationToken).ConfigureAwait(true);
        }
        finally
        {
            // Under a context, the caller's ConfigureAwait(false) would move it to the thread pool.
            SynchronizationContext.SetSynchronizationContext(null);
        }
    }

    private sealed class DispatcherContext(MessageDispatcher dispatcher) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => dispatcher.Schedule(() =>
        {
            var outer = Current;
            SetSynchronizationContext(this);
            try
            {
                d(state);
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        });
    }
}
