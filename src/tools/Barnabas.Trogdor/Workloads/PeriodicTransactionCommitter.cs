using Barnabas.Client.Producer;

namespace Barnabas.Trogdor.Workloads;

/// <summary>Periodically commits and begins transactions during a performance test. Does nothing if transactions are disabled.</summary>
internal sealed class PeriodicTransactionCommitter<TKey>
{
    private readonly Producer<TKey, ReadOnlyMemory<byte>?> _producer;
    private readonly TimeSpan? _duration;
    private readonly TimeProvider _time;
    private readonly long _maxRecords;
    private long? _startedAt;
    private long _records;
    private long _commits;

    private PeriodicTransactionCommitter(Producer<TKey, ReadOnlyMemory<byte>?> producer, TimeSpan? duration, long maxRecords, TimeProvider time)
    {
        _producer = producer;
        _duration = duration;
        _maxRecords = maxRecords;
        _time = time;
    }

    /// <summary>The number of committed transactions. Thread-safe.</summary>
    public long Commits => Interlocked.Read(ref _commits);

    public static async Task<PeriodicTransactionCommitter<TKey>> StartAsync(
        Producer<TKey, ReadOnlyMemory<byte>?> producer,
        TimeSpan? duration,
        TimeProvider time,
        CancellationToken cancellationToken,
        long maxRecords = long.MaxValue
    )
    {
        if (duration is not null)
            await producer.InitTransactionsAsync(cancellationToken);
        return new(producer, duration, maxRecords, time);
    }

    /// <summary>Ensures that a transaction is open, first committing the current one if it has reached its duration or record count.</summary>
    public ValueTask BeforeRecordAsync(CancellationToken cancellationToken)
    {
        if (_duration is not { } duration || (_startedAt is { } startedAt && _time.GetElapsedTime(startedAt) < duration && ++_records <= _maxRecords))
            return ValueTask.CompletedTask;
        return new ValueTask(RenewAsync(cancellationToken));
    }

    public async Task EndAsync(CancellationToken cancellationToken)
    {
        if (_startedAt is null)
            return;
        await _producer.CommitTransactionAsync(cancellationToken);
        _startedAt = null;
        Interlocked.Increment(ref _commits);
    }

    private async Task RenewAsync(CancellationToken cancellationToken)
    {
        await EndAsync(cancellationToken);
        _producer.BeginTransaction();
        (_startedAt, _records) = (_time.GetTimestamp(), 1);
    }
}
