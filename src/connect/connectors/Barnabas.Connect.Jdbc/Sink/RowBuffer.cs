using System.Runtime.InteropServices;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// The rows of one write. A statement may change a row only once, so a row replaces the earlier ones of its key unless the dialect needs them all. If that
/// violates a constraint, <see cref="RecordWriter"/> writes the rows again in smaller parts.
/// </summary>
/// <param name="dialect">The database.</param>
/// <param name="write">The write.</param>
/// <param name="isShared">Whether the rows come from a <see cref="SharedWrite"/> with several plans.</param>
internal sealed class RowBuffer(ISinkDialect dialect, TableWrite write, bool isShared = false)
{
    private readonly bool _deduplicates = write.Mode != WriteMode.Insert && !(write.Mode == WriteMode.Upsert && dialect.NeedsEveryUpsert);

    // Merging moves older values past the rows in between, whose keys the database may consider equal. That is safe only if it would reject the statement.
    private readonly bool _merges =
        dialect is PostgreSqlSink
        && write.Mode == WriteMode.Upsert
        && (isShared || write.Values.All(column => dialect.OmissionOf(write, column.Target) == Omission.Supported));

    private readonly List<object?[]?> _rows = [];
    private readonly Dictionary<RowKey, int> _byKey = [];

    /// <summary>How many rows were added.</summary>
    public int Count => _rows.Count;

    /// <summary>See <see cref="Row.LaterTruncations"/>.</summary>
    public IReadOnlyList<TargetTable> LaterTruncations { get; init; } = [];

    public void Add(object?[] row)
    {
        // A key that contains null never equals another key.
        if (_deduplicates && !row.AsSpan(0, write.Keys.Count).Contains(null))
        {
            // Append the newer row instead of replacing in place, because the database may consider other keys in between equal.
            ref var at = ref CollectionsMarshal.GetValueRefOrAddDefault(_byKey, new RowKey(row, write.Keys.Count), out var isKnown);
            if (isKnown && Merge(_rows[at]!, row) is var merged && (merged == row || _merges))
                (row, _rows[at]) = (merged, null);
            at = _rows.Count;
        }

        _rows.Add(row);
    }

    /// <summary>Returns the rows, divided as the dialect needs them. A truncation has one run without rows.</summary>
    public IEnumerable<WriteRun> Runs()
    {
        List<object?[]> all = (_deduplicates ? _rows.FindAll(row => row is not null) : _rows)!;
        var mayLackValues = isShared || write.Values.Any(column => column.Schema.Name == AnyValue.Name);
        return mayLackValues && all.Count > 0 ? RowRuns.Split(dialect, write, all) : [new(write, all)];
    }

    // A field that the newer row lacks keeps the older value. The rows must not change, because they are written again after an error.
    private static object?[] Merge(object?[] older, object?[] newer)
    {
        object?[]? merged = null;
        for (var i = 0; i < newer.Length; i++)
            if (newer[i] is Absent && older[i] is not Absent)
                (merged ??= [.. newer])[i] = older[i];
        return merged ?? newer;
    }

    private readonly struct RowKey(object?[] row, int count) : IEquatable<RowKey>
    {
        private readonly object?[] _row = row;
        private readonly int _count = count;

        public bool Equals(RowKey other) => _row.AsSpan(0, _count).SequenceEqual(other._row.AsSpan(0, other._count), ConnectValueComparer.Instance);

        public override bool Equals(object? obj) => obj is RowKey other && Equals(other);

        public override int GetHashCode()
        {
            var hash = new HashCode();
            for (var i = 0; i < _count; i++)
                hash.Add(_row[i], ConnectValueComparer.Instance);
            return hash.ToHashCode();
        }
    }
}
