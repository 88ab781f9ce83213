using System.Data.Common;
using System.Runtime.InteropServices;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// The rows of one write. A statement may change a row only once, so only the last row of each key is kept unless the dialect needs them all. If that
/// violates a constraint, <see cref="RecordWriter"/> writes the rows again in smaller parts.
/// </summary>
internal sealed class RowBuffer(ISinkDialect dialect, TableWrite write)
{
    private readonly bool _deduplicates = write.Mode != WriteMode.Insert && !(write.Mode == WriteMode.Upsert && dialect.NeedsEveryUpsert);
    private readonly List<object?[]?> _rows = [];
    private readonly Dictionary<RowKey, int> _byKey = [];

    /// <summary>How many rows were added.</summary>
    public int Count => _rows.Count;

    public void Add(object?[] row)
    {
        // A key that contains null never equals another key.
        if (_deduplicates && !row.AsSpan(0, write.Keys.Count).Contains(null))
        {
            // Append the newer row instead of replacing in place, because the database may consider other keys in between equal.
            ref var at = ref CollectionsMarshal.GetValueRefOrAddDefault(_byKey, new RowKey(row, write.Keys.Count), out var isKnown);
            if (isKnown)
                _rows[at] = null;
            at = _rows.Count;
        }

        _rows.Add(row);
    }

    public Task FlushAsync(DbTransaction transaction, CancellationToken cancellationToken) =>
        dialect.WriteAsync(transaction, write, (_deduplicates ? _rows.FindAll(row => row is not null) : _rows)!, cancellationToken);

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
