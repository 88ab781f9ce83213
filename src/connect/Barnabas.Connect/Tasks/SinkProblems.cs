using Barnabas.Client;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// Reports in a sink task's status the problems that the stall watchdog cannot see, because the loop keeps running: retried puts, failed flushes and
/// commits, a consumer that cannot reach Kafka, and an open transaction that blocks it. Used by the task's loop.
/// </summary>
internal sealed class SinkProblems : IDisposable
{
    private static readonly TimeSpan SamplePeriod = TimeSpan.FromSeconds(1);

    // Longer than a leader election or the initial delay of a rebalance.
    private static readonly TimeSpan ConsumerThreshold = TimeSpan.FromSeconds(5);

    // Longer than the transactions of a working producer usually are.
    private static readonly TimeSpan TransactionThreshold = TimeSpan.FromSeconds(10);

    private readonly SinkTaskSetup _setup;
    private readonly WaitReport _waits;
    private readonly TimeProvider _time;
    private readonly ITimer _putTimer;
    private long _sampledAt;
    private long? _consumerBlockedSince;
    private string? _consumerProblem;
    private string? _reported;
    private (TopicPartition Partition, long Offset, long Since)? _transaction;
    private string? _transactionProblem;

    public SinkProblems(SinkTaskSetup setup, WaitReport waits, TimeProvider time)
    {
        (_setup, _waits, _time) = (setup, waits, time);
        DeadLetters = new DeadLetterNote(setup.DeadLetters);
        _putTimer = time.CreateTimer(_ => ReportLongPut(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>A watchdog subject whose <c>ToString</c> names the dead letter topic while a write to it is pending.</summary>
    public object DeadLetters { get; }

    /// <summary>The error message of the last flush, or null if it succeeded.</summary>
    public string? FlushError { get; set; }

    public void PutStarted() => _putTimer.Change(_setup.MaxPollInterval, Timeout.InfiniteTimeSpan);

    /// <summary>Reports the message of a put that will be retried, or clears it after a successful put.</summary>
    public void PutEnded(string? retriableError)
    {
        _putTimer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _waits.Retrying(retriableError);
    }

    /// <summary>Updates the status. Cheap enough to call after every poll.</summary>
    public void Update(string? commitProblem, IReadOnlyCollection<TopicPartition> partitions)
    {
        if (_time.GetElapsedTime(_sampledAt) >= SamplePeriod)
        {
            SampleConsumer();
            SampleTransactions(partitions);
        }

        Report(_consumerProblem ?? (FlushError is null ? commitProblem : $"the task's flush to succeed: {FlushError}") ?? _transactionProblem);
    }

    /// <summary>Clears the reports, so that they do not hide a stall while the task closes.</summary>
    public void Dispose()
    {
        _putTimer.Dispose();
        _waits.Succeeded();
        Report(null);
    }

    private void SampleConsumer()
    {
        _sampledAt = _time.GetTimestamp();
        var problem = _setup.Consumer.FindProblem();
        _consumerBlockedSince = problem is null ? null : _consumerBlockedSince ?? _sampledAt;
        _consumerProblem = _consumerBlockedSince is { } since && _time.GetElapsedTime(since) >= ConsumerThreshold ? problem : null;
    }

    private void SampleTransactions(IReadOnlyCollection<TopicPartition> partitions)
    {
        if (_setup.Consumer.Options.IsolationLevel != IsolationLevel.ReadCommitted)
            return;
        if (_transaction is var (known, offset, since) && BlockedAt(known) == offset)
        {
            if (_time.GetElapsedTime(since) >= TransactionThreshold)
                _transactionProblem ??= $"an open transaction to end, which blocks {known} at offset {offset}. barnabas explain connector names its producer";
            return;
        }

        (_transaction, _transactionProblem) = (null, null);
        foreach (var partition in partitions)
        {
            if (BlockedAt(partition) is { } start)
                _transaction ??= (partition, start, _sampledAt);
        }
    }

    // The watermarks of a paused partition are stale.
    private long? BlockedAt(TopicPartition partition) =>
        _setup.Consumer.OffsetsOf(partition) is { LastStableOffset: >= 0 and var stable } offsets
        && stable < offsets.HighWatermark
        && stable <= offsets.Position
        && !_setup.Consumer.Paused.Contains(partition)
            ? stable
            : null;

    private void Report(string? problem)
    {
        if (problem != _reported)
            _waits.CommitStalled(_reported = problem);
    }

    private void ReportLongPut() =>
        _waits.Failed(
            $"the task's PutAsync call to return. It has exceeded max.poll.interval.ms ({_setup.MaxPollInterval.TotalMilliseconds:0}), so the task loses its "
                + "partitions and the records will be delivered again. Lower consumer.override.max.poll.records or raise consumer.override.max.poll.interval.ms"
        );

    private sealed class DeadLetterNote(DeadLetterQueue? queue)
    {
        public override string ToString() => queue is { IsWriting: true } ? $" (Kafka has not yet stored a record in the dead letter topic {queue.Topic})" : "";
    }
}
