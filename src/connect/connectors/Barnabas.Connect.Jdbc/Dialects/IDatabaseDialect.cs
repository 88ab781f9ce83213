using System.Data.Common;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Database-specific behavior: connections, identifiers, types and statements.</summary>
public interface IDatabaseDialect
{
    /// <summary>The name used in <c>dialect.name</c>.</summary>
    string Name { get; }

    /// <summary>The database's location, for messages.</summary>
    string Place { get; }

    /// <summary>Warnings about settings that have no effect.</summary>
    IReadOnlyList<string> Remarks => [];

    /// <summary>Opens a connection.</summary>
    /// <exception cref="DbException">It cannot be opened.</exception>
    Task<DbConnection> OpenAsync(CancellationToken cancellationToken);

    /// <summary>Quotes an identifier.</summary>
    string Quote(string identifier);

    /// <summary>Quotes a table name.</summary>
    string Quote(TableId table);

    /// <summary>Adds a parameter to a command and returns its placeholder.</summary>
    string AddParameter(DbCommand command, object value);

    /// <summary>Lists the tables of the given types.</summary>
    Task<IReadOnlyList<TableId>> TablesAsync(DbConnection connection, string? schemaPattern, IReadOnlyList<string> types, CancellationToken cancellationToken);

    /// <summary>The schemas that the URL names, in order of precedence. They decide between tables with the same name.</summary>
    Task<IReadOnlyList<string>> PreferredSchemasAsync(DbConnection connection, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Returns a table's columns in order, or an empty list if the table does not exist.</summary>
    Task<IReadOnlyList<ColumnDefinition>> ColumnsAsync(DbConnection connection, TableId table, CancellationToken cancellationToken);

    /// <summary>The source side of the dialect.</summary>
    ISourceDialect Source { get; }

    /// <summary>The sink side of the dialect.</summary>
    ISinkDialect Sink { get; }
}
