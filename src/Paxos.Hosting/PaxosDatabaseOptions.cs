using Microsoft.Extensions.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;

namespace Paxos.Hosting;

/// <summary>
/// Keeps a node's journal in a database, with Akka.Persistence.Sql. The app needs the package of the driver, and the node still needs its
/// data directory.
/// </summary>
public sealed class PaxosDatabaseOptions
{
    private const string Section = JournalChoice.SqlSection;

    // Each role has only one write in progress, so a few writers are enough.
    private const int Writers = 3;

    /// <summary>
    /// The name of the provider in linq2db: <c>PostgreSQL.15</c>, <c>MariaDB.10.MySqlConnector</c> or <c>MySql.8.0.MySqlConnector</c>.
    /// Each is also right for later versions. It must be set.
    /// </summary>
    public string? Provider { get; set; }

    /// <summary>The connection string, such as <c>Host=db;Database=shop;Username=paxos;Password=secret</c>. It must be set.</summary>
    /// <remarks>
    /// If it comes from the section that <c>WithPaxos</c> has bound, each new connection takes the user and the password that the section
    /// has at that time. Any other change needs a restart.
    /// </remarks>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// Returns the current password, such as the access token of a cloud database. It replaces the one in <see cref="ConnectionString"/>.
    /// </summary>
    /// <remarks>
    /// The node calls it once a minute, and when a connection logs in, but at most once a second. A login waits for the call, which is
    /// canceled after 15 seconds. If a call fails, the node warns, retries, and uses the last password meanwhile. SQLite ignores this
    /// option, and SQL Server refuses it.
    /// </remarks>
    public Func<CancellationToken, ValueTask<string>>? PasswordProvider { get; set; }

    /// <summary>
    /// The name of this node's table. By default, a new node creates <c>paxos_journal_NODE</c>, and an existing node keeps the table
    /// that it has. Each node needs its own.
    /// </summary>
    public string? Table { get; set; }

    /// <summary>
    /// True: you vouch that the database's storage keeps each write whole and without a sync, or that the data may be lost, as in a test
    /// container. The node then accepts settings such as <c>fsync = off</c> and <c>innodb_doublewrite = OFF</c>. The default is false.
    /// </summary>
    public bool? TrustStorage { get; set; }

    /// <summary>The section of the app's configuration to which the options were bound, or null.</summary>
    internal IConfiguration? Source { get; set; }

    internal bool IsEmpty => string.IsNullOrWhiteSpace(Provider) || string.IsNullOrWhiteSpace(ConnectionString);

    /// <summary>Returns the section of the plugin.</summary>
    internal static string Plugin(PaxosJournal? journal) => journal is null or PaxosJournal.Sql
        ? Section
        : throw new PaxosConfigurationException(
            $"The option Journal is {journal}, but the option Database is set too. Remove one of them.");

    internal string ToHocon() => Hocon.Section(
        Section,
        ("provider-name", Required(Provider, nameof(Provider), "PostgreSQL.15")),
        ("connection-string", Required(ConnectionString, nameof(ConnectionString), "Host=HOST;Database=NAME;Username=USER")),
        ("own-table", string.IsNullOrEmpty(Table)),
        (DurabilityRisks.TrustSetting, TrustStorage),
        ("default", string.IsNullOrEmpty(Table) ? null : Hocon.Settings(("journal", Hocon.Settings(("table-name", CheckedTable(Table)))))));

    /// <summary>Returns the settings that the app's own HOCON may override. SQLite allows only one writer.</summary>
    internal string DefaultsToHocon() =>
        Hocon.Section(Section, ("parallelism", Provider!.Contains("sqlite", StringComparison.OrdinalIgnoreCase) ? null : Writers));

    internal CredentialsSetup ToCredentials()
    {
        var configured = Source?.GetSection(nameof(ConnectionString));
        return new CredentialsSetup
        {
            ConfiguredAtStart = configured?.Value,
            ReadConfigured = () => configured?.Value,
            PasswordProvider = PasswordProvider,
        };
    }

    private static string Required(string? value, string option, string example) => string.IsNullOrWhiteSpace(value)
        ? throw new PaxosConfigurationException($"The option Database has no {option}. Set it, for example to '{example}'.")
        : value.Trim();

    // The name also begins that of the unique key, for which PostgreSQL allows 63 characters.
    private static string CheckedTable(string table) =>
        table.Length <= 60 && !char.IsAsciiDigit(table[0]) && table.All(each => char.IsAsciiLetterOrDigit(each) || each == '_')
            ? table
            : throw new PaxosConfigurationException(
                $"The option Database.Table is '{table}'. Use up to 60 letters, digits and underscores, and no digit at the start. To "
                + "choose a schema, use the connection string.");
}
