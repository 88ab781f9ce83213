using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>Splits rows with <see cref="Absent"/> values, in order, into the longest runs that a dialect can write together. Performs no I/O.</summary>
internal static class RowRuns
{
    [Flags]
    private enum Seen : byte
    {
        Value = 1,
        Null = 2,
        Absent = 4,
    }

    /// <summary>A run's write omits the columns that all of its rows lack, and marks those that only some lack.</summary>
    public static IEnumerable<WriteRun> Split(ISinkDialect dialect, TableWrite write, List<object?[]> rows)
    {
        Omission[] omissions = [.. write.Columns.Select(column => dialect.OmissionOf(write, column.Target))];
        var (run, extended) = (new Seen[omissions.Length], new Seen[omissions.Length]);
        for (var (start, end) = (0, 0); start < rows.Count; start = end)
        {
            Array.Clear(run);
            for (; end < rows.Count && TryExtend(run, rows[end], omissions, extended); end++)
                (run, extended) = (extended, run);
            yield return Project(write, run, rows[start..end]);
        }
    }

    private static bool TryExtend(Seen[] run, object?[] row, Omission[] omissions, Seen[] extended)
    {
        for (var i = 0; i < run.Length; i++)
        {
            var seen = extended[i] =
                run[i]
                | (
                    row[i] is null ? Seen.Null
                    : row[i] is Absent ? Seen.Absent
                    : Seen.Value
                );
            var isMixed = seen > Seen.Absent;
            if (isMixed && (omissions[i] == Omission.Unsupported || (omissions[i] == Omission.WithoutNulls && seen.HasFlag(Seen.Null))))
                return false;
        }
        return true;
    }

    private static WriteRun Project(TableWrite write, Seen[] run, List<object?[]> rows)
    {
        if (Array.TrueForAll(run, seen => seen < Seen.Absent))
            return new(write, rows);
        int[] kept = [.. Enumerable.Range(0, run.Length).Where(at => run[at] != Seen.Absent)];
        var values = kept.Skip(write.Keys.Count).Select(at => write.Columns[at] with { IsSometimesAbsent = run[at] > Seen.Absent });
        var projected = kept.Length == run.Length ? rows : rows.ConvertAll(row => Array.ConvertAll(kept, at => row[at]));
        return new(new TableWrite(write.Table, write.Mode, write.Keys, [.. values]), projected);
    }
}
