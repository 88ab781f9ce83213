using PerfProducer = Barnabas.Client.Producer.Producer<object?, System.ReadOnlyMemory<byte>?>;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>Periodically commits and begins transactions during a performance test. Does nothing if transactions are disabled.</summary>
internal sealed class PeriodicTransactionCommitter
{
    private readonly PerfProducer _producer;
    private readonly TimeSpan? _duration;
    private readonly TimeProvider _time;
    private long? _startedAt;

    private PeriodicTransactionCommitter(PerfProducer producer, TimeSpan? duration, TimeProvider time)
    {
        _producer = producer;
        _duration = duration;
        _time = time;
    }

    public static async Task<PeriodicTransactionCommitter> StartAsync(
        PerfProducer producer,
        TimeSpan? duration,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        if (duration is not null)
            await producer.InitTransactionsAsync(cancellationToken);
        return new PeriodicTransactionCommitter(producer, duration, time);
    }

    /// <summary>Ensures that a transaction is open, first committing the current one if its duration has elapsed.</summary>
    public ValueTask BeforeRecordAsync(CancellationToken cancellationToken)
    {
        if (_duration is not { } duration || (_startedAt is { } startedAt && _time.GetElapsedTime(startedAt) < duration))
            return ValueTask.CompletedTask;
        return new ValueTask(RenewAsync(cancellationToken));
    }

    public async Task EndAsync(CancellationToken cancellationToken)
    {
        if (_startedAt is null)
            return;
        await _producer.CommitTransactionAsync(cancellationToken);
        _startedAt = null;
    }

    private async Task RenewAsync(CancellationToken cancellationToken)
    {
        await EndAsync(cancellationToken);
        _producer.BeginTransaction();
        _startedAt = _time.GetTimestamp();
    }
}
