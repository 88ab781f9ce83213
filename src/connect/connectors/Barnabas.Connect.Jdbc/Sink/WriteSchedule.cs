using System.Runtime.InteropServices;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// Groups a batch's rows into few buffers, whose writes in order have the effect of the rows in order. A row joins the earliest buffer of its write that does
/// not precede a row on which it may depend. Performs no I/O.
/// </summary>
/// <param name="dialect">The database.</param>
/// <param name="batchSize">The maximum number of rows in a buffer; zero for no limit.</param>
/// <param name="isFirstAttempt">
/// Whether a rejection is followed by another attempt. Only the first uses bulk inserts, and lets a row overtake a delete that may release its unique value.
/// </param>
internal sealed class WriteSchedule(ISinkDialect dialect, int batchSize, bool isFirstAttempt)
{
    public List<(RowBuffer Buffer, SinkRecord First)> Buffers { get; } = [];

    /// <summary>Adds rows that follow all earlier ones.</summary>
    public void Add(ReadOnlySpan<Row> rows)
    {
        // A truncation can empty several tables, so no row passes it.
        var start = 0;
        for (var i = 0; i < rows.Length; i++)
        {
            if (!rows[i].Plan.Truncates)
                continue;
            AddChanges(rows[start..i]);
            Buffers.Add((new RowBuffer(dialect, rows[i].Plan.Write!) { LaterTruncations = rows[i].LaterTruncations ?? [] }, rows[i].Record));
            start = i + 1;
        }
        AddChanges(rows[start..]);
    }

    private void AddChanges(ReadOnlySpan<Row> rows)
    {
        var tables = new Dictionary<string, Table>();
        var lanes = new Dictionary<RowPlan, Lane>();
        var placed = new Lane?[rows.Length];
        for (var i = 0; i < rows.Length; i++)
        {
            // A delete from a table that does not exist, or an update of no column.
            if (rows[i].Plan is not { Write: { } write } plan)
                continue;
            var lane = i > 0 && rows[i - 1].Plan == plan ? placed[i - 1] : lanes.GetValueOrDefault(plan);
            lane ??= lanes[plan] = (CollectionsMarshal.GetValueRefOrAddDefault(tables, write.Table.Name, out _) ??= new(write.Table)).LaneOf(plan, dialect);
            (placed[i] = lane).Table.Rows.Add(rows[i]);
        }

        foreach (var table in tables.Values)
            table.Prepare(tables.Values);
        for (var i = 0; i < rows.Length; i++)
            if (placed[i] is { } lane)
                Place(rows[i], lane);
    }

    private void Place(Row row, Lane lane)
    {
        var (table, write) = (lane.Table, lane.Shared.Write);
        var isDelete = write.Mode == WriteMode.Delete;
        var key = table.NextKey();
        var earliest = Math.Max(table.EarliestFor(key, isDelete, mayOvertakeDeletes: isFirstAttempt), table.EarliestAmongRelatives(isDelete));
        var at = lane.Open.BinarySearch(earliest);
        if ((at = at < 0 ? ~at : at) == lane.Open.Count)
        {
            var target = isFirstAttempt ? write : write with { Table = write.Table with { TakesBulk = false } };
            lane.Open.Add(Buffers.Count);
            Buffers.Add((new RowBuffer(dialect, target, lane.Shared.HasSeveralPlans), row.Record));
        }

        var buffer = Buffers[lane.Open[at]].Buffer;
        buffer.Add(lane.Shared.ValuesOf(row));
        table.OnPlaced(key, isDelete, lane.Open[at]);
        if (buffer.Count == batchSize)
            lane.Open.RemoveAt(at);
    }

    // Open has the positions of the write's buffers that are not full, in ascending order.
    private sealed record Lane(Table Table, SharedWrite Shared, List<int> Open);

    /// <summary>The rows of one table, and the positions of the buffers that have the latest of them.</summary>
    private sealed class Table(TargetTable target)
    {
        private readonly RowDependencies _dependencies = target.Dependencies;
        private readonly List<Lane> _lanes = [];
        private readonly List<(Table Table, bool IsParent, bool IsChild)> _relatives = [];
        private readonly Dictionary<int, int> _lastOfKey = [];
        private int[]? _keys;
        private int _placedRows;
        private int _lastWrite;
        private int _lastDelete;

        // Whether a row can take a unique value or a generated number that another key would otherwise get.
        private bool _writesCompete;

        public List<Row> Rows { get; } = [];

        public Lane LaneOf(RowPlan plan, ISinkDialect dialect)
        {
            var write = plan.Write!;
            _writesCompete |= HasOtherUniqueKey(write) || (write.Mode is WriteMode.Insert or WriteMode.Upsert && GeneratesValues(write));
            if (_lanes.Find(lane => lane.Shared.TryAdd(plan, dialect)) is { } known)
                return known;
            _lanes.Add(new(this, new(plan), []));
            return _lanes[^1];
        }

        public void Prepare(IEnumerable<Table> tables)
        {
            // Inserts without a key are independent. If two of them collide, they are written again in smaller parts.
            if (_lanes.Count > 1 && (_dependencies.IsOrdered || _lanes.Exists(lane => lane.Shared.Write.Keys.Count > 0)))
                _keys = KeyHashes.Of(Rows, _dependencies);
            _writesCompete |= _lanes.Count == 1;
            foreach (var other in tables.Where(other => other != this))
            {
                var (refers, isReferred) = (_dependencies.RefersTo(other._dependencies), other._dependencies.RefersTo(_dependencies));
                if (refers || isReferred || _dependencies.IsObserved || other._dependencies.IsObserved)
                    _relatives.Add((other, IsParent: refers && !isReferred, IsChild: isReferred && !refers));
            }
        }

        public int? NextKey() => _keys?[_placedRows++];

        public int EarliestFor(int? key, bool isDelete, bool mayOvertakeDeletes)
        {
            var earliest = key is { } hash ? _lastOfKey.GetValueOrDefault(hash) : 0;
            return _writesCompete ? Math.Max(earliest, isDelete || mayOvertakeDeletes ? _lastWrite : Math.Max(_lastWrite, _lastDelete)) : earliest;
        }

        // A child row follows the parent rows. A delete keeps its place, because it can cascade or be restricted, unless it is a child's.
        public int EarliestAmongRelatives(bool isDelete)
        {
            var earliest = 0;
            foreach (var (other, isParent, isChild) in _relatives)
            {
                if (isDelete || !(isChild && WritesPassDeletesOf(other)))
                    earliest = Math.Max(earliest, other._lastDelete);
                if (isDelete ? !(isParent && other.WritesPassDeletesOf(this)) : isParent)
                    earliest = Math.Max(earliest, other._lastWrite);
            }
            return earliest;
        }

        public void OnPlaced(int? key, bool isDelete, int buffer)
        {
            if (key is { } hash)
                _lastOfKey[hash] = buffer;
            ref var last = ref isDelete ? ref _lastDelete : ref _lastWrite;
            last = Math.Max(last, buffer);
        }

        private static bool GeneratesValues(TableWrite write) =>
            write.Table.Columns.Any(column =>
                (column.IsKey || column.DefaultSql is null) && !column.IsGenerated && !write.Columns.Any(written => written.Target.Name == column.Name)
            );

        private bool HasOtherUniqueKey(TableWrite write) =>
            _dependencies.HasOtherUniqueKey || (write.Keys.Count > 0 && write.Values.Any(column => column.Target.IsKey));

        // An update of another unique key can cascade to the child's key.
        private bool WritesPassDeletesOf(Table child) => _dependencies is { IsObserved: false, HasOtherUniqueKey: false } && !child._dependencies.IsObserved;
    }
}
