using System.IO.Hashing;
using System.Text;

namespace Barnabas.Connect.Cdc.MySql.Binlog;

/// <summary>
/// Follows the events of one transaction, and finds the row events that it undoes. A server logs such rows, and then the rollback, if the transaction has also
/// used a temporary or non-transactional table. Row events are identified by their index in the transaction. Does no I/O. Not thread-safe.
/// </summary>
internal sealed class TransactionOutcome
{
    // Releasing a savepoint is not logged. Those that are still in use are the outermost and the latest.
    private const int MaxSavepoints = 200_000;
    private const int KeptSavepoints = 10_000;

    private readonly List<(long Start, long End)> _undone = [];
    private OrderedDictionary<ulong, long> _savepoints = [];
    private bool _hasEvicted;
    private int _nextRange;

    /// <summary>The number of row events so far.</summary>
    public long Rows { get; private set; }

    public bool HasEnded { get; private set; } = true;

    public static bool HasRows(EventType type) =>
        type
            is (>= EventType.WriteRowsV1 and <= EventType.DeleteRowsV1)
                or (>= EventType.WriteRows and <= EventType.DeleteRows)
                or (>= EventType.CompressedWriteRowsV1 and <= EventType.CompressedDeleteRowsV1)
                or EventType.PartialUpdateRows;

    public static bool IsGtid(EventType type) => type is EventType.Gtid or EventType.AnonymousGtid or EventType.MariaDbGtid;

    public void Reset()
    {
        _undone.Clear();
        _savepoints = _savepoints.Count > 0 ? [] : _savepoints;
        (Rows, HasEnded, _hasEvicted, _nextRange) = (0, false, false, 0);
    }

    /// <summary>Adds the next event after the transaction's GTID.</summary>
    /// <exception cref="ConnectException">The transaction rolls back to a savepoint that was evicted.</exception>
    public void Add(in BinlogEvent read)
    {
        if (HasRows(read.Type))
            Rows++;
        else if (read.Type is EventType.Xid or EventType.XaPrepare)
            HasEnded = true;
        else if (read.IsQuery)
            AddStatement(read);
        else if (IsGtid(read.Type) || read.Type is EventType.Rotate or EventType.FormatDescription)
            RollBack(); // A crash has left the transaction without its end.
    }

    /// <summary>Whether a row event was undone, or false if the transaction has not ended. The indexes must increase.</summary>
    public bool IsUndone(long index)
    {
        if (!HasEnded)
            return false;
        while (_nextRange < _undone.Count && _undone[_nextRange].End <= index)
            _nextRange++;
        return _nextRange < _undone.Count && _undone[_nextRange].Start <= index;
    }

    // The session's settings choose the quotes, and names ignore case.
    private static ulong HashOf(ReadOnlySpan<byte> name) =>
        XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(name).Trim(' ', '`', '"').ToUpperInvariant()));

    // The server writes these statements itself, so their spelling is fixed.
    private void AddStatement(in BinlogEvent read)
    {
        var text = read.ReadQuery().Text;
        if (text.SequenceEqual("COMMIT"u8) || text.StartsWith("XA COMMIT "u8))
            HasEnded = true;
        else if (text.SequenceEqual("ROLLBACK"u8) || text.StartsWith("XA ROLLBACK "u8))
            RollBack();
        else if (text.StartsWith("SAVEPOINT "u8))
            AddSavepoint(HashOf(text["SAVEPOINT ".Length..]));
        else if (text.StartsWith("ROLLBACK TO "u8))
            Undo(FindSavepoint(HashOf(text["ROLLBACK TO ".Length..]), read.Start));
    }

    private void AddSavepoint(ulong name)
    {
        if (_savepoints.Count >= MaxSavepoints)
            (_savepoints, _hasEvicted) = (new(_savepoints.Take(KeptSavepoints).Concat(_savepoints.TakeLast(KeptSavepoints))), true);
        _savepoints[name] = Rows;
    }

    // A savepoint before the transaction's first change is not logged.
    private long FindSavepoint(ulong name, BinlogPosition position) =>
        _savepoints.TryGetValue(name, out var rows) || !_hasEvicted
            ? rows
            : throw new ConnectException(
                $"The transaction at {position} has more than {MaxSavepoints} savepoints, and rolls back to one that is no longer known. "
                    + "Empty the sink tables, and reset the connector's offsets."
            );

    private void RollBack()
    {
        Undo(0);
        HasEnded = true;
    }

    private void Undo(long start)
    {
        while (_undone.Count > 0 && _undone[^1].End >= start)
        {
            start = Math.Min(start, _undone[^1].Start);
            _undone.RemoveAt(_undone.Count - 1);
        }
        if (start < Rows)
            _undone.Add((start, Rows));
    }
}
