using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>Counts the rows that no poll returns because their offset columns are NULL. Not thread-safe.</summary>
internal sealed class NullOffsetCheck(TimeProvider time)
{
    // Without an index, the count is as slow as a poll. It gets a fiftieth of the task's time.
    private const int IntervalPerDuration = 50;
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(5);

    private long? _checkedAt;
    private TimeSpan _duration;
    private long _count;

    /// <summary>Returns the number of such rows at the latest check, and repeats the check if it is due.</summary>
    public async Task<long> CountAsync(DbConnection connection, IncrementalQueryCriteria criteria, Subquery query, CancellationToken cancellationToken)
    {
        if (_checkedAt is { } last && time.GetElapsedTime(last) < MinInterval + (_duration * IntervalPerDuration))
            return _count;
        var start = time.GetTimestamp();

        // The transaction is rolled back, because a query's functions can write. In SQLite they cannot, and it would take the write lock.
        await using var transaction = criteria.Dialect is PostgreSqlSource ? await connection.BeginTransactionAsync(cancellationToken) : null;
        await using var command = connection.CreateCommand();
        command.CommandText = $"{query.Assignments}SELECT COUNT(*) {query.From("")} WHERE {criteria.LeadingColumn} IS NULL";
        _count = Convert.ToInt64(await command.ExecuteScalarAsync(cancellationToken), CultureInfo.InvariantCulture);
        (_checkedAt, _duration) = (start, time.GetElapsedTime(start));
        return _count;
    }
}
