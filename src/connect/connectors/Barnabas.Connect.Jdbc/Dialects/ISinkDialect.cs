using System.Data.Common;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Database-specific behavior of the sink: identifiers, types and statements.</summary>
public interface ISinkDialect
{
    /// <summary>
    /// Whether every upsert must be written, even if a later row has the same key. True if the database's upsert matches on any unique index: the earlier row
    /// can release a unique value that the upsert of another key would otherwise match.
    /// </summary>
    internal bool NeedsEveryUpsert => false;

    /// <summary>Null if the database's foreign keys are unknown.</summary>
    internal IForeignKeys? ForeignKeys => null;

    /// <summary>Returns which rows with and without a value for a column <see cref="WriteAsync"/> accepts together.</summary>
    internal Omission OmissionOf(TableWrite write, TargetColumn column) => Omission.Unsupported;

    /// <summary>Performs small writes in order, with as few round trips as possible. An error need not identify its write.</summary>
    internal async Task WriteAllAsync(DbTransaction transaction, IReadOnlyList<WriteRun> runs, CancellationToken cancellationToken)
    {
        foreach (var (write, rows) in runs)
            await WriteAsync(transaction, write, rows, cancellationToken);
    }

    /// <summary>Returns all parts of a dotted table name, without their quotes.</summary>
    internal List<string> PartsOf(string name) => TableId.PartsOf(name);

    /// <summary>Formats a column or table name for DDL, according to <c>quote.sql.identifiers</c>.</summary>
    string Name(string identifier);

    /// <summary>Parses the table name derived from <c>table.name.format</c> and a topic.</summary>
    TableId TableOf(string name) => TableId.Parse(name);

    /// <summary>Returns the definition of a target table, or null if it does not exist.</summary>
    Task<TargetTable?> FindAsync(DbConnection connection, TableId table, CancellationToken cancellationToken);

    /// <summary>Returns the type of a new column for a schema, or null if the database has none.</summary>
    string? TypeFor(Schema schema);

    /// <summary>Formats a new column's default value as a SQL literal.</summary>
    string Literal(object value, Schema schema);

    /// <summary>The statements that add columns to a table.</summary>
    IEnumerable<string> AddColumns(string table, IReadOnlyList<string> definitions);

    /// <summary>Writes rows inside the connection's transaction.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="write">The write operation and its columns.</param>
    /// <param name="rows">One or more rows, each with its key values followed by the other columns.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    /// <exception cref="DbException">The database rejects the write.</exception>
    Task WriteAsync(DbTransaction transaction, TableWrite write, IReadOnlyList<object?[]> rows, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the definition of a table that the transaction has written to, so that the sink can detect a write with outdated column types.
    /// The result is <paramref name="known"/> itself if the table is unchanged, and null if it no longer exists. The default detects no change.
    /// </summary>
    Task<TargetTable?> RefreshAsync(DbTransaction transaction, TableId table, TargetTable known, CancellationToken cancellationToken) =>
        Task.FromResult<TargetTable?>(known);

    /// <summary>Checks the deferred constraints of the transaction now, and after each of its later statements.</summary>
    Task CheckAtOnceAsync(DbConnection connection, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns the id of the current transaction for <see cref="OutcomeAsync"/>, or null if there is none.</summary>
    Task<long?> TransactionAsync(DbConnection connection, CancellationToken cancellationToken) => Task.FromResult<long?>(null);

    /// <summary>Whether a transaction was committed; null while it is in progress.</summary>
    Task<bool?> OutcomeAsync(DbConnection connection, long transaction, CancellationToken cancellationToken) => Task.FromResult<bool?>(false);
}
