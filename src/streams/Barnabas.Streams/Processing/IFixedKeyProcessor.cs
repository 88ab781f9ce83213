using Barnabas.Protocol.Records;

namespace Barnabas.Streams.Processing;

/// <summary>A processor that cannot change record keys. Each task has its own instance, which is called on the task's thread.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValueIn">The type of the input values.</typeparam>
/// <typeparam name="TValueOut">The type of the forwarded values.</typeparam>
public interface IFixedKeyProcessor<TKey, TValueIn, TValueOut>
{
    /// <summary>Called once, before the first record.</summary>
    void Open(IFixedKeyProcessorContext<TKey, TValueOut> context) { }

    /// <summary>Processes a record.</summary>
    void Process(in FixedKeyRecord<TKey, TValueIn> record);

    /// <summary>Called once, after the last record.</summary>
    void Close() { }
}

/// <summary>The context through which a fixed-key processor forwards records and accesses its task.</summary>
public interface IFixedKeyProcessorContext<TKey, TValue> : ITaskContext
{
    /// <summary>Forwards a record to all child nodes.</summary>
    void Forward(in FixedKeyRecord<TKey, TValue> record);

    /// <summary>Forwards a record to the named child node.</summary>
    /// <param name="record">The record.</param>
    /// <param name="child">The name of the child.</param>
    /// <exception cref="TopologyException">There is no such child.</exception>
    void Forward(in FixedKeyRecord<TKey, TValue> record, string child);
}

/// <summary>An immutable record whose key cannot be replaced.</summary>
public readonly struct FixedKeyRecord<TKey, TValue>
{
    internal FixedKeyRecord(in Record<TKey, TValue> record) => Record = record;

    /// <summary>The key.</summary>
    public TKey Key => Record.Key;

    /// <summary>The value.</summary>
    public TValue Value => Record.Value;

    /// <summary>The timestamp, in Unix epoch milliseconds.</summary>
    public long Timestamp => Record.Timestamp;

    /// <summary>The headers, in order.</summary>
    public IReadOnlyList<RecordHeader> Headers => Record.Headers;

    /// <summary>Whether the record has a key.</summary>
    public bool HasKey => Record.HasKey;

    /// <summary>Whether the record has a value.</summary>
    public bool HasValue => Record.HasValue;

    internal Record<TKey, TValue> Record { get; }

    /// <summary>Returns a copy of the record with a new value.</summary>
    public FixedKeyRecord<TKey, TNew> WithValue<TNew>(TNew value) => new(Record.WithValue(value));

    /// <summary>Returns a copy of the record with a new timestamp.</summary>
    public FixedKeyRecord<TKey, TValue> At(long timestamp) => new(Record.At(timestamp));
}

/// <summary>Adapts a fixed-key processor to the general processor interface.</summary>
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
