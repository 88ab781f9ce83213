using Barnabas.Protocol.Records;

namespace Barnabas.Streams.Processing;

/// <summary>Processes records one at a time and forwards the results. Each task has its own instance, which is called on the task's thread.</summary>
/// <typeparam name="TKeyIn">The type of the input keys.</typeparam>
/// <typeparam name="TValueIn">The type of the input values.</typeparam>
/// <typeparam name="TKeyOut">The type of the forwarded keys.</typeparam>
/// <typeparam name="TValueOut">The type of the forwarded values.</typeparam>
public interface IProcessor<TKeyIn, TValueIn, TKeyOut, TValueOut>
{
    /// <summary>Called once, before the first record.</summary>
    void Open(IProcessorContext<TKeyOut, TValueOut> context) { }

    /// <summary>Processes a record.</summary>
    void Process(in Record<TKeyIn, TValueIn> record);

    /// <summary>Called once, after the last record. If the task resumes after a rebalance, it gets a new processor.</summary>
    void Close() { }
}

/// <summary>The context through which a processor forwards records and accesses its task.</summary>
/// <typeparam name="TKey">The type of the forwarded keys.</typeparam>
/// <typeparam name="TValue">The type of the forwarded values.</typeparam>
public interface IProcessorContext<TKey, TValue> : ITaskContext
{
    /// <summary>Forwards a record to all child nodes.</summary>
    /// <exception cref="InvalidOperationException">The caller is not in a processor's method or a punctuator, for example after an await.</exception>
    void Forward(in Record<TKey, TValue> record);

    /// <summary>Forwards a record to the named child node.</summary>
    /// <param name="record">The record.</param>
    /// <param name="child">The name of the child.</param>
    /// <exception cref="TopologyException">There is no such child.</exception>
    void Forward(in Record<TKey, TValue> record, string child);
}

/// <summary>Gives a processor access to its task's state stores, time and scheduling.</summary>
public interface ITaskContext
{
    /// <summary>The task, as <c>SUBTOPOLOGY_PARTITION</c>.</summary>
    string TaskId { get; }

    /// <summary>The highest record timestamp that this task has seen, or -1 before the first record.</summary>
    long StreamTime { get; }

    /// <summary>The current time, in Unix epoch milliseconds.</summary>
    long WallClockTime { get; }

    /// <summary>The topic, partition and offset of the current record, or null if there is none, as in a punctuator.</summary>
    RecordOrigin? Origin { get; }

    /// <summary>Gets a state store that is connected to the processor.</summary>
    /// <exception cref="TopologyException">The store is not connected to the processor, or has another type.</exception>
    TStore Store<TStore>(string name)
        where TStore : class;

    /// <summary>Schedules a periodic callback in stream time or wall-clock time.</summary>
    /// <param name="interval">The interval between calls.</param>
    /// <param name="type">Whether to use stream time or wall-clock time.</param>
    /// <param name="punctuate">The callback, which receives the current time.</param>
    /// <param name="start">
    /// The time of the first call. Defaults to the first record for stream time, and to one interval from now for wall-clock time. A time in the past only
    /// aligns the schedule.
    /// </param>
    /// <returns>A handle that cancels the schedule when disposed.</returns>
    IDisposable Schedule(TimeSpan interval, PunctuationType type, Action<long> punctuate, DateTimeOffset? start = null);

    /// <summary>Schedules a punctuator whose result is ignored.</summary>
    /// <exception cref="TopologyException">The result is a task, which would not be awaited.</exception>
    IDisposable Schedule<TIgnored>(TimeSpan interval, PunctuationType type, Func<long, TIgnored> punctuate, DateTimeOffset? start = null)
    {
        ArgumentNullException.ThrowIfNull(punctuate);
        AsyncLambdas.RejectTask<TIgnored>(nameof(Schedule));
        return Schedule(
            interval,
            type,
            time =>
            {
                punctuate(time);
            },
            start
        );
    }

    /// <summary>Requests a commit as soon as possible.</summary>
    void RequestCommit();
}

/// <summary>The topic, partition and offset that a record was read from.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset.</param>
public readonly record struct RecordOrigin(string Topic, int Partition, long Offset)
{
    /// <summary>
    /// A copy of the source record, used for the dead letter if processing fails downstream of a cache or an asynchronous call. Null if failures are not
    /// handled.
    /// </summary>
    internal SourceRecord? Source { get; init; }

    /// <inheritdoc/>
    public bool Equals(RecordOrigin other) => (Topic, Partition, Offset) == (other.Topic, other.Partition, other.Offset);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, Partition, Offset);
}

/// <summary>A copy of a record as it was read from its topic.</summary>
internal sealed record SourceRecord(byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers);

/// <summary>The notion of time that triggers a punctuator.</summary>
public enum PunctuationType
{
    /// <summary>Stream time. It advances only when records arrive.</summary>
    StreamTime,

    /// <summary>Wall-clock time.</summary>
    WallClockTime,
}
