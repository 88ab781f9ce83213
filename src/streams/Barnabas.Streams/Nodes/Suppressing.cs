using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Nodes;

/// <summary>The rows of a suppressed table. Lookups return only values that have been emitted.</summary>
internal sealed class SuppressedRows<TKey, TValue>(TableRows<TKey, TValue> from, string store) : TableRows<TKey, TValue>
{
    /// <summary>The name of the buffer store.</summary>
    public string Store => store;

    public override IReadOnlyCollection<string> Materialize() => [store, .. from.Materialize()];

    public override bool EnableSendingOldValues(bool must) => SendsOldValues = from.EnableSendingOldValues(must);

    public override RowLookup<TKey, TValue> In(StreamTask task)
    {
        var (rows, buffer) = (from.In(task), (ChangeBuffer<TKey, TValue>)task.Store(store));
        buffer.MergesChanges = true;
        return (key, _) =>
            buffer.PriorValueOf(key) is { HasValue: true, Value: var known } ? new(new(known.Value, -1), known.HasValue) : task.Joins.FindForwarded(rows, key);
    }
}

/// <summary>A <c>Suppress</c> that emits one final result for each window.</summary>
internal interface IFinalResults
{
    bool HasClosed(Window window);
}

/// <summary>Buffers table updates until they are due to be emitted.</summary>
/// <param name="name">The node name.</param>
/// <param name="rows">The suppressed table.</param>
/// <param name="wait">The suppression time, in milliseconds.</param>
/// <param name="aggregations">The task's windowed aggregations upstream, if that time is measured from the end of the window; otherwise null.</param>
/// <param name="limits">The buffer limits.</param>
internal sealed class SuppressNode<TKey, TValue>(
    string name,
    SuppressedRows<TKey, TValue> rows,
    long wait,
    IReadOnlyList<string>? aggregations,
    BufferConfig limits
) : Node<TKey, Change<TValue>>(name), IReceiver<TKey, Change<TValue>>, IFinalResults
{
    private ChangeBuffer<TKey, TValue> _buffer = null!;
    private long _newest = -1;
    private string? _newestMark;
    private bool _waitsPastEnd;
    private bool _isDeserialized;

    private bool IsFinal => aggregations is not null;

    private bool IsFull => limits.IsBounded && (_buffer.Count > limits.MaxRecords || _buffer.Bytes > limits.MaxBytes);

    private long DueUntil => _newest - wait - (_waitsPastEnd ? 1 : 0);

    public bool HasClosed(Window window) => window.End <= DueUntil;

    public override void Open(StreamTask task)
    {
        _buffer = (ChangeBuffer<TKey, TValue>)task.Store(rows.Store);
        var isDueByKey = IsFinal && typeof(IWindowed).IsAssignableFrom(typeof(TKey));
        _buffer.MergesChanges |= !isDueByKey || rows.SendsOldValues || limits.IsBounded || !task.CorrectsJavaFaults;
        if (!isDueByKey || !task.CorrectsJavaFaults)
            return;
        var inputs = aggregations!.Select(task.NodeOf).Cast<IWindowNode>().ToList();
        _waitsPastEnd = inputs.Exists(input => input.IncludesEnd);
        if (inputs.Count < 2)
            return;
        // Each aggregation has its own time, so one that lags would still update the windows that this node has emitted.
        foreach (var input in inputs)
            input.CloseWith(this);
        _newestMark = CommitMetadata.TryTrackTime(task.Marks, rows.Store + ":time", ref _newest);
    }

    public void Receive(in Record<TKey, Change<TValue>> record)
    {
        if (record.Timestamp > _newest && _newestMark is not null)
            Task.Marks[_newestMark] = record.Timestamp;
        _newest = Math.Max(_newest, record.Timestamp);
        var origin = Task.Origin ?? new RecordOrigin("", -1, -1);
        _buffer.Put(IsFinal && record.Key is IWindowed windowed ? windowed.Window.End : record.Timestamp, record, origin);
        while (_buffer.OldestTime <= DueUntil)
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
            throw new StateStoreException($"Failed to deserialize a buffered change of store {rows.Store}: {error.Message}", error);
        }
    }

    // Final results need no tombstone for a window that was deleted before it was ever emitted.
    private void Emit(Record<TKey, Change<TValue>> change, RecordOrigin origin)
    {
        _isDeserialized = true;
        using var _ = Task.EnterOrigin(origin);
        if (!IsFinal || change.Value.New.HasValue)
            Forward(change);
    }
}
