using Barnabas.Connect.Sql.Tables;
using SQLitePCL;
using static SQLitePCL.raw;

namespace Barnabas.Connect.Sql.Engine;

/// <summary>Inserts rows into a table, many per statement. They are visible after <see cref="Flush"/>. Not thread-safe.</summary>
internal sealed class RowWriter
{
    // The text of so few parameters fits SQLite's lookaside memory, which needs no lock.
    private const int MaxParameters = 128;
    private const int MaxPendingBytes = 256 * 1024;

    private readonly Database _database;
    private readonly sqlite3_stmt _insert;
    private readonly int _capacity;
    private int _rows;
    private int _parameter = 1;
    private long _bytes;

    public RowWriter(Database database, string table, int width, int maxRows = MaxParameters)
    {
        (_database, _capacity) = (database, Math.Clamp(MaxParameters / width, 1, maxRows));
        var row = $"({string.Join(',', Enumerable.Repeat('?', width))})";
        // The limit lets one statement insert a partial batch. With a bare parameter there, SQLite would prepare the statement again for each run.
        _insert = database.Prepare(
            $"INSERT INTO {Database.Quote(table)} SELECT * FROM (VALUES {string.Join(',', Enumerable.Repeat(row, _capacity))}) LIMIT ?+0"
        );
    }

    public void Add(ReadOnlySpan<Cell> cells)
    {
        foreach (ref readonly var cell in cells)
            Bind(cell.Kind, cell.Bits, cell.Bytes.Span);
        EndRow();
    }

    /// <summary>Adds the parts of a <see cref="Cell"/> to the next row.</summary>
    public void Bind(CellKind kind, long bits, ReadOnlySpan<byte> bytes)
    {
        var code = kind switch
        {
            CellKind.Integer => sqlite3_bind_int64(_insert, _parameter, bits),
            CellKind.Real => sqlite3_bind_double(_insert, _parameter, BitConverter.Int64BitsToDouble(bits)),
            CellKind.Text => sqlite3_bind_text(_insert, _parameter, bytes),
            CellKind.Blob => sqlite3_bind_blob(_insert, _parameter, bytes),
            CellKind.Instant => BindInstant(bits),
            _ => sqlite3_bind_null(_insert, _parameter),
        };
        if (code != SQLITE_OK)
            throw new QueryException($"Failed to store a value of {bytes.Length} bytes: {sqlite3_errstr(code).utf8_to_string()}.");
        _parameter++;
        _bytes += bytes.Length;
    }

    public void EndRow()
    {
        if (++_rows == _capacity || _bytes > MaxPendingBytes)
            Flush();
    }

    public void Flush()
    {
        if (_rows == 0)
            return;
        sqlite3_bind_int(_insert, sqlite3_bind_parameter_count(_insert), _rows);
        _database.Run(_insert);
        if (_bytes > MaxPendingBytes)
            sqlite3_clear_bindings(_insert);
        (_rows, _parameter, _bytes) = (0, 1, 0);
    }

    private int BindInstant(long milliseconds)
    {
        Span<byte> text = stackalloc byte[Instants.MaxLength];
        return sqlite3_bind_text(_insert, _parameter, Instants.Format(milliseconds, text));
    }
}
