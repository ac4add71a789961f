using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Persistence;
using Akka.Persistence.Sql.Config;
using Akka.Persistence.Sql.Journal;
using LinqToDB;

namespace Paxos.Actors.Storage;

/// <summary>The journal of Akka.Persistence.Sql, with the guards that need the plugin's own connections.</summary>
/// <remarks>
/// Its writes continue on its dispatcher. The plugin awaits its queue and then the result, which would be two hand-overs between threads.
/// </remarks>
[SuppressMessage("Performance", "CA1812", Justification = "Akka makes it, by the name in reference.conf.")]
internal sealed class SqlJournal(Config section) : SqlWriteJournal(section)
{
    /// <summary>The node turns this on in its copy of the section, if the plugin must use the <see cref="JournalCredentials"/>.</summary>
    public const string CredentialsSetting = "current-credentials";

    /// <summary>The node turns this on in its copy of the section, if the plugin must use <see cref="PostgresWrites"/>.</summary>
    public const string SetsLocallySetting = "settings-per-transaction";

    /// <summary>The node sets this in its copy of the section, for <see cref="MySqlBytes"/>.</summary>
    public const string PlainAboveSetting = "plain-above-bytes";

    private readonly PluginSection plugin = new(Context.Self.Path.Name, section);
    private readonly DispatcherContext continuations = new(Context.Dispatcher);
    private readonly bool setsLocally = section.GetBoolean(SetsLocallySetting);
    private readonly long plainAboveBytes = section.GetLong(PlainAboveSetting);

    private readonly JournalCredentials? credentials =
        section.GetBoolean(CredentialsSetting) ? Context.System.Settings.Setup.Get<CredentialsSetup>().Value?.InUse : null;

    // Both are null for SQLite, whose driver takes the bytes as they are, and starts no traces.
    private ByteCheck? bytes;
    private StandbyRecords? standby;

    /// <summary>Each role calls this before it reads its records, and the audit calls it every second.</summary>
    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        return bytes is null ? base.ReadHighestSequenceNrAsync(persistenceId, fromSequenceNr, cancellationToken) : CheckedAsync(bytes);

        async Task<long> CheckedAsync(ByteCheck check)
        {
            using var untraced = Untraced.Begin();
            var highest = await base.ReadHighestSequenceNrAsync(persistenceId, fromSequenceNr, cancellationToken).ConfigureAwait(false);
            await check.PassAsync(cancellationToken).ConfigureAwait(false);
            await standby!.ConfirmAsync(persistenceId, highest, cancellationToken).ConfigureAwait(false);
            return highest;
        }
    }

    protected override void PreStart()
    {
#pragma warning disable RS0030 // The plugin takes an interceptor only from a setup of the actor system, which the node cannot add.
        var field = typeof(SqlWriteJournal).GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            .Single(each => each.FieldType == typeof(JournalConfig));
#pragma warning restore RS0030
        var settings = (JournalConfig)field.GetValue(this)!;
        if (settings.DataOptions is not null || Drivers.DialectOf(settings.ProviderName ?? "") != Dialect.Sqlite)
        {
            var options = (settings.DataOptions ?? new DataOptions().UseConnectionString(settings.ProviderName!, settings.ConnectionString))
                .UseInterceptor(setsLocally ? PostgresWrites.Interceptor : new MySqlBytes(plainAboveBytes));
            options = credentials?.AddTo(options) ?? options;
            standby = new StandbyRecords(plugin, options);
            field.SetValue(this, settings.WithDataOptions(standby.Options));
            bytes = new ByteCheck(options);
        }
        base.PreStart();
    }

    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        // .NET restores the caller's context at the first await.
        SynchronizationContext.SetSynchronizationContext(continuations);
        try
        {
            var writes = messages as IReadOnlyCollection<AtomicWrite> ?? [.. messages];
            var begun = standby?.BeginWrite(writes) ?? 0;
            var rejections = await base.WriteMessagesAsync(writes, cancellationToken).ConfigureAwait(true);
            standby?.EndWrite(writes, begun);
            return rejections;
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
