using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Nodes;

/// <summary>A table-table join that collects changes until its task calls <see cref="Emit"/>.</summary>
internal interface IDeferredJoin
{
    bool HasChanges { get; }

    void Emit();
}

/// <summary>
/// Collects the changes that one input record or cache flush causes on both sides of a table-table join, and emits one result for each key. If both sides
/// derive from one store, a lookup would otherwise see a change that the other side has yet to receive. If they are windowed, a downstream Suppress would take
/// the result of the first side for the final one. Used only on the task's thread.
/// </summary>
/// <param name="left">The node of the left side.</param>
/// <param name="right">The node of the right side.</param>
/// <param name="rows">The joined table.</param>
/// <param name="keys">Serializes keys, whose type may not define equality.</param>
internal sealed class DeferredJoin<TKey, TLeft, TRight, TResult>(
    TableJoinNode<TKey, TLeft, TRight, TResult> left,
    TableJoinNode<TKey, TRight, TLeft, TResult> right,
    JoinedRows<TKey, TLeft, TRight, TResult> rows,
    IKeyedStore<TKey> keys
) : IDeferredJoin
{
    private OrderedDictionary<byte[], RowChanges> _changes = new(ByteOrder.Instance);

    public bool HasChanges => _changes.Count > 0;

    private StreamTask Task => left.Task;

    /// <summary>Makes both nodes pass their changes to this join.</summary>
    public void Attach()
    {
        left.Defer = record => Merge(ref ChangesOf(record).Left, record);
        right.Defer = record => Merge(ref ChangesOf(record).Right, record);
    }

    public void Emit()
    {
        if (!HasChanges)
            return;
        IEnumerable<RowChanges> changes = _changes.Values;
        _changes = new(ByteOrder.Instance);
        // A result must reach a downstream Suppress before the later results that close its window.
        foreach (var row in changes.OrderBy(static row => row.Timestamp))
        {
            using var _ = Task.EnterOrigin(row.Origin);
            try
            {
                Emit(row);
            }
            catch (Exception error)
            {
                if (!Task.ShouldSkipAfter(error, FailureStage.Processing, row.Left is null ? right.Name : left.Name))
                    throw;
            }
        }
    }

    private static void Merge<TValue>(ref Record<TKey, Change<TValue>>? known, in Record<TKey, Change<TValue>> next) =>
        known = known is { } first ? next.WithValue(next.Value with { Old = first.Value.Old }) : next;

    private void Emit(RowChanges row)
    {
        if (row.Left is not { } one)
            right.Join(row.Right!.Value);
        else if (row.Right is not { } other)
            left.Join(one);
        else if (rows.ChangeOf(one.Value, other.Value) is { } change)
            left.Forward(one.At(row.Timestamp).WithValue(change));
    }

    private RowChanges ChangesOf<TValue>(in Record<TKey, Change<TValue>> record)
    {
        // The key of a time window in a store lacks the end of the window.
        byte[] name = record.Key is IWindowed windowed ? [.. keys.NameOf(record.Key), .. BitConverter.GetBytes(windowed.Window.End)] : keys.NameOf(record.Key);
        if (!_changes.TryGetValue(name, out var row))
            _changes.Add(name, row = new());
        (row.Timestamp, row.Origin) = (Math.Max(row.Timestamp, record.Timestamp), Task.Origin);
        return row;
    }

    private sealed class RowChanges
    {
        public Record<TKey, Change<TLeft>>? Left;
        public Record<TKey, Change<TRight>>? Right;

        public long Timestamp { get; set; } = -1;

        public RecordOrigin? Origin { get; set; }
    }
}
