using System.Data.Common;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>The rows after a position, as a subquery.</summary>
/// <param name="Criteria">The offset columns.</param>
/// <param name="Query">The statement that selects all rows.</param>
/// <param name="Position">The last row that was read.</param>
/// <param name="End">The current time on the clock of the timestamp column, minus <paramref name="Delay"/>.</param>
/// <param name="Delay">The value of <c>timestamp.delay.interval.ms</c>.</param>
internal sealed record NewRows(IncrementalQueryCriteria Criteria, Subquery Query, TablePosition Position, DateTime End, TimeSpan Delay)
{
    /// <summary>The expression by which the rows are ordered first: the time, or else the incrementing column.</summary>
    public string Column => Criteria.LeadingColumn;

    /// <summary>Returns the FROM clause, and adds its parameters to a command.</summary>
    public string From(DbCommand command) => Query.From(Criteria.Where(command, Position, new ReadBound(End)));
}
