using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;
using SQLitePCL;
using static SQLitePCL.raw;

namespace Barnabas.Connect.Sql.Continuous;

/// <summary>The row IDs of a window's records from one partition.</summary>
internal sealed class RowRange(long window, int partition)
{
    public const long MaxCount = 1L << 36;

    public long Window => window;

    public int Partition => partition;

    public long First { get; set; }

    public long Count { get; set; }
}

/// <summary>
/// Holds the records of the open windows in SQLite. The topic is a view of one window's records in the order of their partitions and offsets, so a result does
/// not depend on the order of fetches. Each partition of a window has a range of row IDs, which makes most inserts appends. Not thread-safe.
/// </summary>
internal sealed class WindowTable
{
    private const string Records = "barnabas records";
    private const string Ranges = "barnabas ranges";
    private const string Kept = "barnabas kept";

    private readonly Database _database;
    private readonly sqlite3_stmt _addRange;
    private readonly sqlite3_stmt _clearRanges;
    private readonly sqlite3_stmt _keep;

    /// <summary>Creates the tables, and a view with the topic's name and columns.</summary>
    public WindowTable(Database database, string topic, List<Column> columns)
    {
        var stored = columns.FindAll(column => column.Source != ColumnSource.Window);
        var definitions = string.Concat(stored.Select((column, index) => $", {(column with { Name = $"c{index}" }).Definition}"));
        var selected = columns.Select(column =>
            column.Source == ColumnSource.Window ? column.Name : $"c{stored.IndexOf(column)} AS {Database.Quote(column.Name)}"
        );
        var bounds = Column.WindowBounds.Select(bound => (columns.Find(column => column.Name == bound.Name) ?? bound).Definition);
        _database = database;
        database.Execute(
            $"""
            CREATE TABLE "{Records}" (id INTEGER PRIMARY KEY{definitions});
            CREATE TABLE "{Kept}" (id INTEGER PRIMARY KEY{definitions});
            CREATE TABLE "{Ranges}" (low INTEGER, high INTEGER, {string.Join(", ", bounds)});
            CREATE VIEW {Database.Quote(topic)} AS SELECT {string.Join(", ", selected)} FROM "{Ranges}" CROSS JOIN "{Records}" ON id >= low AND id < high
            """
        );
        Writer = new(database, Records, 1 + stored.Count);
        _addRange = database.Prepare($"INSERT INTO \"{Ranges}\" VALUES (?, ?, ?, ?)");
        _clearRanges = database.Prepare($"DELETE FROM \"{Ranges}\"");
        var values = string.Concat(stored.Select((_, index) => $", c{index}"));
        _keep = database.Prepare($"INSERT INTO \"{Kept}\" SELECT id - ?1 + ?3{values} FROM \"{Records}\" WHERE id >= ?1 AND id < ?2");
    }

    /// <summary>Inserts rows that start with their IDs.</summary>
    public RowWriter Writer { get; }

    /// <summary>Makes the view show a window.</summary>
    public void Select(List<RowRange> ranges, long start, long end)
    {
        Writer.Flush();
        _database.Run(_clearRanges);
        sqlite3_bind_text(_addRange, 3, Instants.Format(start));
        sqlite3_bind_text(_addRange, 4, Instants.Format(end));
        foreach (var range in ranges)
            Run(_addRange, range);
    }

    /// <summary>Moves some ranges to new IDs, and drops all other rows. SQLite empties a table much faster than it deletes each row.</summary>
    public void Keep(IEnumerable<RowRange> ranges, Func<long> nextFirst)
    {
        Writer.Flush();
        foreach (var range in ranges)
        {
            var first = nextFirst();
            sqlite3_bind_int64(_keep, 3, first);
            Run(_keep, range);
            range.First = first;
        }
        _database.Execute($"DELETE FROM \"{Records}\"; INSERT INTO \"{Records}\" SELECT * FROM \"{Kept}\"; DELETE FROM \"{Kept}\"");
    }

    private void Run(sqlite3_stmt statement, RowRange range)
    {
        sqlite3_bind_int64(statement, 1, range.First);
        sqlite3_bind_int64(statement, 2, range.First + range.Count);
        _database.Run(statement);
    }
}
