using System.Runtime.CompilerServices;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Nodes;

/// <summary>The functions that define an aggregation.</summary>
/// <param name="Begin">Returns the initial aggregate, or no value if the first input value is the first aggregate.</param>
/// <param name="Add">Adds a value.</param>
internal sealed record Aggregator<TKey, TValue, TAggregate>(Func<Maybe<TAggregate>> Begin, Func<TKey, TValue, Maybe<TAggregate>, TAggregate> Add)
{
    /// <summary>Whether user code can change an aggregate in place.</summary>
    public bool IsMutable { get; } = RuntimeHelpers.IsReferenceOrContainsReferences<TAggregate>() && typeof(TAggregate) != typeof(string);

    /// <summary>Combines two aggregates when sessions merge.</summary>
    public Func<TKey, Maybe<TAggregate>, TAggregate, TAggregate>? Merge { get; init; }

    /// <summary>Whether a windowed aggregation includes tombstones even if the value type is not nullable.</summary>
    public bool CountsMissing { get; init; }

    /// <summary>Whether a windowed aggregation accepts the record. As in Java, tombstones reach user code as null.</summary>
    public bool Takes(in Record<TKey, TValue> record) => record.HasKey && (record.HasValue || CountsMissing || !record.BypassesFunctions);

    /// <summary>Adds a record to the aggregate of a row.</summary>
    public void AddTo<TRow>(in Record<TKey, TValue> record, TRow row, IRowStore<TRow, TAggregate> aggregates, StreamTask task)
    {
        var old = aggregates.Find(row);
        var before = old.HasValue ? old.WithoutTime() : Begin();
        // The timestamp of an aggregate is the maximum timestamp of its records.
        var time = old.HasValue ? Math.Max(old.Value.Timestamp, record.Timestamp) : record.Timestamp;
        var aggregate = Add(record.Key, record.Value, before);
        // A second lookup of a missing row would read from disk again.
        var forwarded = old.HasValue || !task.CorrectsJavaFaults ? OldValue(aggregates, row, before, task) : default;
        aggregates.Change(record.WithKey(row).WithValue(aggregate).At(time), record.Timestamp, forwarded);
    }

    /// <summary>
    /// Returns the old aggregate to forward. Call it before the updated row is written: the old aggregate is read from the store again, because user code may
    /// have changed it in place, and because the update of a new row starts from a value that was never forwarded.
    /// </summary>
    public Maybe<TAggregate> OldValue<TRow>(IRowStore<TRow, TAggregate> aggregates, TRow row, Maybe<TAggregate> before, StreamTask task)
    {
        // A cache reads old values itself.
        if (!before.HasValue || aggregates.IsCaching || !aggregates.SendsOldValues)
            return before;
        if (task.CorrectsJavaFaults)
            return aggregates.Find(row).WithoutTime();
        if (!IsMutable)
            return before;
        return aggregates.Find(row) is { HasValue: true } stored ? stored.WithoutTime() : Begin();
    }
}

internal static class Aggregators
{
    public static Aggregator<TKey, TValue, long> Count<TKey, TValue>() =>
        new(() => new(0, true), (_, _, count) => count.Value + 1) { Merge = (_, one, other) => one.Value + other, CountsMissing = true };

    public static Aggregator<TKey, TValue, TValue> Reduce<TKey, TValue>(Func<TValue, TValue, TValue> reduce) =>
        new(() => default, (_, value, old) => old.HasValue ? reduce(old.Value, value) : value)
        {
            Merge = (_, one, other) => one.HasValue ? reduce(one.Value, other) : other,
        };

    public static Aggregator<TKey, TValue, TAggregate> Aggregate<TKey, TValue, TAggregate>(
        Func<TAggregate> begin,
        Func<TKey, TValue, TAggregate, TAggregate> add,
        Func<TKey, TAggregate, TAggregate, TAggregate>? merge = null
    ) =>
        new(() => Maybe.Of(begin()), (key, value, old) => add(key, value, old.Value))
        {
            Merge = merge is null ? null : (key, one, other) => merge(key, one.Value, other),
        };
}

/// <summary>Aggregates the values of each key and forwards the updated aggregate.</summary>
internal sealed class AggregateNode<TKey, TValue, TAggregate>(string name, StoredRows<TKey, TAggregate> rows, Aggregator<TKey, TValue, TAggregate> combination)
    : Node<TKey, Change<TAggregate>>(name),
        IReceiver<TKey, TValue>
{
    private IRowStore<TKey, TAggregate> _aggregates = null!;

    public override void Open(StreamTask task) => _aggregates = rows.Open(task, this);

    public void Receive(in Record<TKey, TValue> record)
    {
        if (record.HasKey && record.HasValue)
            combination.AddTo(record, record.Key, _aggregates, Task);
        else
            Drop(DropReason.NullKeyOrValue);
    }
}

/// <summary>Aggregates a grouped table: subtracts the old value of each changed row and adds its new value.</summary>
internal sealed class TableAggregateNode<TKey, TValue, TAggregate>(
    string name,
    StoredRows<TKey, TAggregate> rows,
    Aggregator<TKey, TValue, TAggregate> combination,
    Func<TKey, TValue, TAggregate, TAggregate> remove
) : Node<TKey, Change<TAggregate>>(name), IReceiver<TKey, Change<TValue>>
{
    private IRowStore<TKey, TAggregate> _aggregates = null!;

    public override void Open(StreamTask task) => _aggregates = rows.Open(task, this);

    public void Receive(in Record<TKey, Change<TValue>> record)
    {
        var (change, old) = (record.Value, _aggregates.Find(record.Key));
        var before = old.WithoutTime();
        var isTakenAway = change.Old.HasValue && old.HasValue;
        var aggregate = before;
        // The two halves of an update fail separately, or else one bad value would keep its predecessor in the aggregate and its successor out.
        // After a failure, the aggregate is read again, because user code may have changed it in place.
        try
        {
            if (isTakenAway)
                aggregate = Maybe.Of(remove(record.Key, change.Old.Value, before.Value));
        }
        catch (Exception error)
        {
            if (!Task.ShouldSkipAfter(error, FailureStage.Processing, Name))
                throw;
            if (change.New.HasValue)
                Receive(record.WithValue(change with { Old = default }));
            return;
        }
        try
        {
            if (change.New.HasValue)
                aggregate = Maybe.Of(combination.Add(record.Key, change.New.Value, aggregate.HasValue ? aggregate : combination.Begin()));
        }
        catch (Exception error) when (isTakenAway)
        {
            if (!Task.ShouldSkipAfter(error, FailureStage.Processing, Name))
                throw;
            Receive(record.WithValue(change with { New = default }));
            return;
        }
        var time = old.HasValue && (isTakenAway || change.New.HasValue) ? Math.Max(old.Value.Timestamp, record.Timestamp) : record.Timestamp;
        _aggregates.Change(record.With(aggregate).At(time), record.Timestamp, combination.OldValue(_aggregates, record.Key, before, Task));
    }
}
