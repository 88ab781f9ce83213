using System.Data.Common;
using Barnabas.Connect.Config;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Cdc.Capture;

/// <summary>The properties of one connector class.</summary>
/// <param name="Name">The name in events and schema names.</param>
/// <param name="Keys">The configuration keys.</param>
/// <param name="NamespaceKey">The prefix of the filter on the first part of table names: <c>schema</c> or <c>database</c>.</param>
/// <param name="SystemNamespaces">The schemas or databases of the server's own tables.</param>
/// <param name="SourceSchema">The schema of an event's <c>source</c>.</param>
/// <param name="Create">Creates an unopened database. Throws a <c>ConfigException</c> for an invalid connection setting.</param>
/// <param name="ValidateOffset">Throws a <see cref="ConnectException"/> for an offset without a valid log position.</param>
internal sealed record DatabaseKind(
    string Name,
    ConfigDef Keys,
    string NamespaceKey,
    string[] SystemNamespaces,
    Schema SourceSchema,
    Func<CdcConfig, CaptureStatus, IDatabase> Create,
    Action<StoredOffset> ValidateOffset
)
{
    /// <summary>Returns the resource on the server that no other connector may use, or null.</summary>
    public Func<CdcConfig, ExclusiveResource?> ResourceOf { get; init; } = _ => null;

    /// <summary>A warning about an effect of capture on the application, which each task logs when it starts, or null.</summary>
    public string? Notice { get; init; }

    public static ConfigDef KeysWith(string table) =>
        new ConfigDef().DefineTable(typeof(DatabaseKind).Assembly, "cdc.txt").DefineTable(typeof(DatabaseKind).Assembly, table);
}

/// <summary>The connections of one session to a server, with its catalog and its SQL syntax. Not thread-safe.</summary>
internal interface IDatabase : IAsyncDisposable
{
    /// <summary>The host and port, for messages.</summary>
    string Address { get; }

    SqlSession Sql { get; }

    IChangeLog Log { get; }

    /// <summary>The query for the schema or database, the table and the name of every column.</summary>
    string ColumnsQuery { get; }

    /// <summary>A number that changes when the IDs of all parts change without a gap in the log.</summary>
    long PartsVersion { get; }

    /// <summary>Whether the transaction of a copy sees the state that <see cref="IChangeLog.PinEndAsync"/> has kept, and no later change.</summary>
    bool IsCopyPinned { get; }

    /// <summary>Connects, and checks the server's settings and the user's privileges.</summary>
    /// <exception cref="ConnectException">A check has failed. The message contains the remedy.</exception>
    /// <param name="isNew">Whether the connector may have no offset, so that the privileges for a snapshot are checked too.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    Task OpenAsync(bool isNew, CancellationToken cancellationToken);

    /// <summary>Lists the tables that have rows of their own, without applying the filters.</summary>
    Task<List<TableName>> ListTablesAsync(CancellationToken cancellationToken);

    /// <summary>Opens another query connection. Thread-safe, like the members that take one.</summary>
    Task<SqlSession> ConnectAsync(CancellationToken cancellationToken);

    /// <summary>Lists the parts of the captured tables.</summary>
    Task<List<TablePart>> ListPartsAsync(SqlSession sql, CancellationToken cancellationToken);

    /// <summary>Checks whether the log has all rows of a listed part.</summary>
    Task<PartCheck> CheckAsync(SqlSession sql, TablePart part, CancellationToken cancellationToken);

    /// <summary>Updates the warnings about tables that can change without the log reporting it.</summary>
    Task CheckUnloggedChangesAsync(SqlSession sql, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Makes the log report the changes of new captured tables, if the server does not do so automatically.</summary>
    Task LogNewTablesAsync(SqlSession sql, CancellationToken cancellationToken);

    /// <summary>Whether this session has made the log report the changes of a table that has no primary key.</summary>
    bool HasAddedKeyless(TableName table) => false;

    /// <summary>Returns the size of the log that the server retains for the connector, or null.</summary>
    Task<long?> ReadRetainedBytesAsync(SqlSession sql, CancellationToken cancellationToken);

    /// <summary>Starts a transaction that sees every change that the log has returned.</summary>
    Task BeginReadAsync(CancellationToken cancellationToken);

    /// <summary>Starts the transaction of a copy, which sees the state that <see cref="IChangeLog.PinEndAsync"/> has kept, or else the present one.</summary>
    Task BeginCopyAsync(CancellationToken cancellationToken);

    Task EndReadAsync(CancellationToken cancellationToken);

    /// <summary>Blocks changes of a table's definition while it is read, and returns it. Returns null if the table does not exist.</summary>
    Task<TableDefinition?> OpenTableAsync(TableName table, CancellationToken cancellationToken);

    /// <summary>Called between two queries on the open table, so that a DDL statement that waits for it can run.</summary>
    /// <exception cref="IOException">The table has changed, and a new session must continue.</exception>
    ValueTask YieldTableAsync(CancellationToken cancellationToken) => default;

    string Quote(string identifier);

    /// <summary>Returns the table's name for a FROM clause.</summary>
    string From(TableName table);

    /// <summary>Returns the expression that selects a column's raw value.</summary>
    string SelectExpression(TableColumn column);

    /// <summary>Whether a column's values can be compared with literals in the order in which they are sorted.</summary>
    bool IsPageable(TableColumn column);

    /// <summary>Returns a condition that is true for the rows whose key is greater than the given one. Binary values are hexadecimal.</summary>
    string IsGreater(IReadOnlyList<TableColumn> columns, IReadOnlyList<string> key);

    /// <summary>Whether repeating a failed query cannot help, because its text or a privilege is at fault.</summary>
    bool IsPermanent(DbException error);
}

/// <summary>A server's log of changes, and the position up to which it has been handled. Not thread-safe, except as noted.</summary>
internal interface IChangeLog
{
    /// <summary>The time after which a read that has returned nothing means a broken connection.</summary>
    TimeSpan ReadTimeout { get; }

    /// <summary>Chooses a new position. With <paramref name="beginsSnapshot"/>, also starts a transaction that sees the changes up to that position.</summary>
    Task InitializeAsync(bool beginsSnapshot, CancellationToken cancellationToken);

    /// <summary>Sets the position. Returns the reason if the server no longer has all later changes, and otherwise null.</summary>
    Task<string?> ResumeAsync(StoredOffset offset, CancellationToken cancellationToken);

    /// <summary>Adds the position after the last complete transaction to an offset.</summary>
    void Save(Dictionary<string, object?> offset);

    /// <summary>Returns the <c>source</c> of a snapshot's event.</summary>
    Struct SnapshotSource(TableName table, string phase, long micros);

    /// <summary>Writes the events that precede the rows of the initial snapshot.</summary>
    Task DescribeTablesAsync(IReadOnlyList<TableName> tables, EventWriter writer, CancellationToken cancellationToken);

    /// <summary>Starts reading at the position. Returns its description.</summary>
    Task<string> StartAsync(IChangeHandler handler, CancellationToken cancellationToken);

    /// <summary>Waits for the next message, and returns its size. Other members may be called meanwhile.</summary>
    ValueTask<int> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Passes the changes of the message that was read to the handler.</summary>
    ValueTask HandleAsync(CancellationToken cancellationToken);

    /// <summary>Finds the present end of the log. Returns a function that checks, between transactions, whether all changes up to it were handled.</summary>
    Task<Func<bool>> ReadEndAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Like <see cref="ReadEndAsync"/>, but keeps the present state for a copy if the server can. The function then also returns true if the message that was
    /// read, and not handled yet, starts a later transaction.
    /// </summary>
    Task<Func<bool>> PinEndAsync(CancellationToken cancellationToken);

    /// <summary>Releases the kept state.</summary>
    ValueTask UnpinAsync();

    /// <summary>Compares the catalog with the definitions at the position. Returns null if the log itself has the DDL statements. Thread-safe.</summary>
    Task<CatalogChanges?> FindChangesAsync(SqlSession sql, CancellationToken cancellationToken) => Task.FromResult<CatalogChanges?>(null);

    /// <summary>Called periodically during a read, so that the position can follow the server's.</summary>
    void OnIdle();

    /// <summary>Releases the log that committed offsets cover, until it is cancelled. Runs concurrently with other members.</summary>
    Task MaintainAsync(Func<CancellationToken, Task<StoredOffset?>> readCommitted, TimeProvider time, CancellationToken cancellationToken);

    /// <summary>Called on an unopened database after the task has stopped.</summary>
    Task OnStoppedAsync(CancellationToken cancellationToken);
}

/// <summary>The result of comparing the catalog with an earlier state.</summary>
/// <param name="Parts">
/// The parts in the compared state. With those of a later one, a replaced table would be copied as a new part, and again when its change is reported.
/// </param>
/// <param name="HasChanges">Whether it may be applied only after the stream has passed the time of the comparison.</param>
/// <param name="Apply">Makes the compared state the earlier one, and returns the changes that had no row events.</param>
internal sealed record CatalogChanges(List<TablePart> Parts, bool HasChanges, Func<List<StaleReport>> Apply);

/// <summary>Receives the changes from a log.</summary>
internal interface IChangeHandler
{
    EventWriter Writer { get; }

    /// <param name="change">The change.</param>
    /// <param name="isWritten">Whether the log's position shows that Debezium has already written it.</param>
    void OnChange(in Change change, bool isWritten = false);

    /// <summary>Reports a change of the current message that has no row events. A table that is not captured is ignored.</summary>
    /// <param name="table">The table.</param>
    /// <param name="kind">The effect on a sink.</param>
    /// <param name="reason">A clause such as "it was truncated".</param>
    void ReportStale(TableName table, Staleness kind, string reason);

    /// <summary>Requests that the offset after the current message is committed at once.</summary>
    void RequestCommit();
}
