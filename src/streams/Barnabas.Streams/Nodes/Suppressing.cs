using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Nodes;

/// <summary>The rows of a suppressed table. Lookups return only values that have been emitted.</summary>
internal sealed class SuppressedRows<TKey, TValue>(TableRows<TKey, TValue> from, string store) : TableRows<TKey, TValue>
{
    public override IReadOnlyCollection<string> Materialize() => [store, .. from.Materialize()];

    public override bool EnableSendingOldValues(bool must) => SendsOldValues = from.EnableSendingOldValues(must);

    public override RowLookup<TKey, TValue> In(StreamTask task)
    {
        var (rows, buffer) = (from.In(task), (ChangeBuffer<TKey, TValue>)task.Store(store));
        return (key, _) =>
            buffer.PriorValueOf(key) is { HasValue: true, Value: var known } ? new(new(known.Value, -1), known.HasValue) : task.Joins.FindForwarded(rows, key);
    }
}

/// <summary>Buffers table updates until they are due to be emitted.</summary>
/// <param name="name">The node name.</param>
/// <param name="store">The name of the buffer store.</param>
/// <param name="wait">The suppression time, in milliseconds.</param>
/// <param name="isFinal">Whether that time is measured from the end of the window.</param>
/// <param name="limits">The buffer limits.</param>
internal sealed class SuppressNode<TKey, TValue>(string name, string store, long wait, bool isFinal, BufferConfig limits)
    : Node<TKey, Change<TValue>>(name),
        IReceiver<TKey, Change<TValue>>
{
    private ChangeBuffer<TKey, TValue> _buffer = null!;
    private long _newest = -1;
    private bool _isDeserialized;

    private bool IsFull => _buffer.Count > limits.MaxRecords || _buffer.Bytes > limits.MaxBytes;

    public override void Open(StreamTask task) => _buffer = (ChangeBuffer<TKey, TValue>)task.Store(store);

    public void Receive(in Record<TKey, Change<TValue>> record)
    {
        _newest = Math.Max(_newest, record.Timestamp);
        var origin = Task.Origin ?? new RecordOrigin("", -1, -1);
        _buffer.Put(isFinal && record.Key is IWindowed windowed ? windowed.Window.End : record.Timestamp, record, origin);
        while (_buffer.OldestTime <= _newest - wait)
            EmitOldest();
        while (IsFull)
        {
            if (!limits.EmitsEarly)
            {
                throw new InvalidOperationException(
                    $"The suppression buffer of {Name} is full ({_buffer.Count} changes, {_buffer.Bytes} bytes). Raise its BufferConfig limits or emit early."
                );
            }
            EmitOldest();
        }
    }

    private void EmitOldest()
    {
        _isDeserialized = false;
        try
        {
            _buffer.TakeOldest(Emit, usesPrior: Task.CorrectsJavaFaults);
        }
        catch (Exception error) when (!_isDeserialized && !FailedRecordHandler.IsFatal(error))
        {
            // Skipping the current record would not remove the entry, and every later record would fail too.
            throw new StateStoreException($"Failed to deserialize a buffered change of store {store}: {error.Message}", error);
        }
    }

    // Final results need no tombstone for a window that was deleted before it was ever emitted.
    private void Emit(Record<TKey, Change<TValue>> change, RecordOrigin origin)
    {
        _isDeserialized = true;
        using var _ = Task.EnterOrigin(origin);
        if (!isFinal || change.Value.New.HasValue)
            Forward(change);
    }
}
