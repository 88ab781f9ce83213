using System.Data.Common;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>Finds the point of one table or query below which no row can still commit. Not thread-safe.</summary>
internal interface IHorizon
{
    /// <summary>Determines how far the new rows can be read. The query that reads them must start afterwards.</summary>
    Task<Horizon> FindAsync(DbConnection connection, NewRows rows, CancellationToken cancellationToken);
}

/// <summary>The result of <see cref="IHorizon.FindAsync"/>.</summary>
/// <param name="Bound">The bound of the rows to read; null if there are none.</param>
/// <param name="Blocker">The transaction that holds back committed rows, or null. The text stays the same while that transaction is open.</param>
internal sealed record Horizon(ReadBound? Bound, string? Blocker = null)
{
    public static Horizon NoRows { get; } = new(Bound: null);
}

/// <summary>The upper bound of a query.</summary>
/// <param name="End">The exclusive bound on the time at which a row was written. Ignored with <c>mode=incrementing</c>.</param>
/// <param name="Value">A further bound on <see cref="NewRows.Column"/>, as the database compares it; null for none.</param>
/// <param name="IsInclusive">Whether rows that have this value are read.</param>
internal sealed record ReadBound(DateTime End, string? Value = null, bool IsInclusive = false);
