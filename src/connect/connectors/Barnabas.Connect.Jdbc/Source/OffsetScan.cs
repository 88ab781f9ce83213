using System.Data.Common;
using System.Runtime.CompilerServices;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>Reads only the offsets of the rows that a table or query has between two positions, during one poll.</summary>
internal sealed class OffsetScan(DbConnection connection, IncrementalQueryCriteria criteria, Subquery query, ValueMapping mapping)
{
    /// <summary>Returns the offsets after one position and up to another, in order.</summary>
    public async IAsyncEnumerable<RowOffset> ReadAsync(TablePosition after, TablePosition last, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // MySQL's operands depend on the UTC offset that this fixes.
        if (criteria is { HasTime: true, Dialect: MySqlSource })
            await criteria.Dialect.NowAsync(connection, cancellationToken);

        // The transaction is rolled back, because a query's functions can write.
        await using var transaction = criteria.Dialect is PostgreSqlSource ? await connection.BeginTransactionAsync(cancellationToken) : null;
        await using var command = connection.CreateCommand();
        command.CommandText = criteria.SelectOffsets(command, query, after, last);
        await using var reader = await criteria.Dialect.ExecuteAsync(command, cancellationToken);
        var rows = criteria.Dialect.ReaderFor(reader, "offsets", mapping, new HashSet<string>());
        var ordinals = criteria.TimeOrdinalsOf(reader);
        while (await reader.ReadAsync(cancellationToken))
            yield return criteria.OffsetOf(last, rows.Read(reader), criteria.TimeOf(reader, ordinals));
    }
}
