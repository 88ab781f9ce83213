using Barnabas.Protocol.Records;

namespace Barnabas.Streams.Processing;

/// <summary>A processor that leaves the keys as they are. One for each task, on the thread of that task.</summary>
/// <typeparam name="TKey">The keys.</typeparam>
/// <typeparam name="TValueIn">The values that it takes.</typeparam>
/// <typeparam name="TValueOut">The values that it forwards.</typeparam>
public interface IFixedKeyProcessor<TKey, TValueIn, TValueOut>
{
    /// <summary>Called once, before the first record.</summary>
    void Open(IFixedKeyProcessorContext<TKey, TValueOut> context)
    {
    }

    /// <summary>Takes a record.</summary>
    void Process(in FixedKeyRecord<TKey, TValueIn> record);

    /// <summary>Called once, behind the last record.</summary>
    void Close()
    {
    }
}

/// <summary>What such a processor may do with the task that it is part of.</summary>
public interface IFixedKeyProcessorContext<TKey, TValue> : ITaskContext
{
    /// <summary>Gives a record to all children.</summary>
    void Forward(in FixedKeyRecord<TKey, TValue> record);

    /// <summary>Gives a record to one child.</summary>
    /// <param name="record">The record.</param>
    /// <param name="child">The name of the child.</param>
    /// <exception cref="TopologyException">There is no such child.</exception>
    void Forward(in FixedKeyRecord<TKey, TValue> record, string child);
}

/// <summary>A record whose key stays what it is. Immutable.</summary>
public readonly struct FixedKeyRecord<TKey, TValue>
{
    internal FixedKeyRecord(in Record<TKey, TValue> record) => Record = record;

    /// <summary>The key.</summary>
    public TKey Key => Record.Key;

    /// <summary>The value.</summary>
    public TValue Value => Record.Value;

    /// <summary>In milliseconds since 1970.</summary>
    public long Timestamp => Record.Timestamp;

    /// <summary>The headers, in order.</summary>
    public IReadOnlyList<RecordHeader> Headers => Record.Headers;

    /// <summary>Whether it has a key.</summary>
    public bool HasKey => Record.HasKey;

    /// <summary>Whether it has a value.</summary>
    public bool HasValue => Record.HasValue;

    internal Record<TKey, TValue> Record { get; }

    /// <summary>The same record with another value.</summary>
    public FixedKeyRecord<TKey, TNew> WithValue<TNew>(TNew value) => new(Record.WithValue(value));

    /// <summary>The same record at another time.</summary>
    public FixedKeyRecord<TKey, TValue> At(long timestamp) => new(Record.At(timestamp));
}

/// <summary>Puts such a processor in the place of any other one.</summary>
internal sealed class FixedKeyProcessor<TKey, TValueIn, TValueOut>(IFixedKeyProcessor<TKey, TValueIn, TValueOut> processor)
    : IProcessor<TKey, TValueIn, TKey, TValueOut>
{
    public void Open(IProcessorContext<TKey, TValueOut> context) => processor.Open(new Context(context));

    public void Process(in Record<TKey, TValueIn> record) => processor.Process(new(record));

    public void Close() => processor.Close();

    private sealed class Context(IProcessorContext<TKey, TValueOut> context) : IFixedKeyProcessorContext<TKey, TValueOut>
    {
        public string TaskId => context.TaskId;

        public long StreamTime => context.StreamTime;

        public long WallClockTime => context.WallClockTime;

        public RecordOrigin? Origin => context.Origin;

        public void Forward(in FixedKeyRecord<TKey, TValueOut> record) => context.Forward(record.Record);

        public void Forward(in FixedKeyRecord<TKey, TValueOut> record, string child) => context.Forward(record.Record, child);

        public TStore Store<TStore>(string name)
            where TStore : class => context.Store<TStore>(name);

        public IDisposable Schedule(TimeSpan interval, PunctuationType type, Action<long> punctuate, DateTimeOffset? start = null) =>
            context.Schedule(interval, type, punctuate, start);

        public void RequestCommit() => context.RequestCommit();
    }
}
