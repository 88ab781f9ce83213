using System.Data.Common;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// Finds the values of a rejected row that only the database can judge, such as a malformed UUID or an unknown enum label. Its errors do not reliably name
/// the column, so the search writes the row with some values replaced.
/// </summary>
internal static class OverflowSearch
{
    /// <summary>Whether the database cannot store a value in its column's type, as opposed to a constraint violation.</summary>
    public static bool IsInvalidValue(Exception error) =>
        error is DataException or OverflowException or DbException { SqlState: ['2', '2', ..] } or MySqlException { Number: 1265 or 1366 };

    /// <summary>Returns the row with its invalid values in the overflow column, or null if that does not make it valid.</summary>
    /// <param name="row">The row.</param>
    /// <param name="probe">Writes a row, rolls the write back, and returns the error, if any.</param>
    public static async Task<Row?> RepairAsync(Row row, Func<Row, Task<Exception?>> probe)
    {
        List<int> moved = [.. Enumerable.Range(0, row.Values.Length).Where(at => row.Plan.CanOverflow(at) && row.Values[at] is not (null or Absent))];
        if (moved.Count == 0 || !await HasValidValuesAsync(moved))
            return null;
        await RestoreAsync(moved);
        return row.WithOverflow(moved);

        async Task RestoreAsync(List<int> columns)
        {
            List<int> others = [.. moved.Except(columns)];
            if (others.Count > 0 && await HasValidValuesAsync(others))
            {
                moved = others;
            }
            else if (columns.Count > 1)
            {
                await RestoreAsync(columns[..(columns.Count / 2)]);
                await RestoreAsync(columns[(columns.Count / 2)..]);
            }
        }

        async Task<bool> HasValidValuesAsync(List<int> without) => await probe(row.WithOverflow(without)) is not { } error || !IsInvalidValue(error);
    }
}
