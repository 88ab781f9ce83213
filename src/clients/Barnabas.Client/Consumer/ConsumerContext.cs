using Barnabas.Client.Consumer.Membership;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consumer;

/// <summary>State shared by the components of a consumer.</summary>
internal sealed class ConsumerContext(ConsumerOptions options, ClusterClient cluster, ILogger logger)
{
    private readonly Queue<Exception> _errors = new();

    public ConsumerOptions Options { get; } = options;
    public ClusterClient Cluster { get; } = cluster;
    public TimeProvider Time { get; } = cluster.Time;
    public ILogger Logger { get; } = logger;
    public SubscriptionState Subscription { get; } = new();
    public UnconfirmedRecords Unconfirmed => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Subscription));
    public TransactionInput TransactionInput => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Subscription));
    public Signal Signal { get; } = new(cluster.Time);

    /// <summary>Cancelled when the consumer is disposed.</summary>
    public CancellationTokenSource Stopping { get; } = new();

    /// <summary>Queues an error for the next poll to throw, unless the same error is already queued.</summary>
    public void Report(Exception error)
    {
        lock (_errors)
        {
            // Each poll dequeues one error. Bound the queue in case the caller never polls.
            if (_errors.Count < 16 && !_errors.Any(queued => queued.GetType() == error.GetType() && queued.Message == error.Message))
                _errors.Enqueue(error);
        }

        Signal.Set();
    }

    public void ThrowReported()
    {
        Exception? error;
        lock (_errors)
            _errors.TryDequeue(out error);
        if (error is not null)
            throw error;
    }

    public void ForgetReported()
    {
        lock (_errors)
            _errors.Clear();
    }

    public long TimestampAfter(TimeSpan pause) => Time.GetTimestamp() + (long)(pause.TotalSeconds * Time.TimestampFrequency);

    /// <summary>Requests an offset reset, or reports the error if there is no reset policy.</summary>
    public void ResetOrReport(PartitionState state, Func<KafkaException> error)
    {
        if (ResetPolicyFor(state) == OffsetReset.None)
            Report(error());
        else
            state.RequestReset(ResetPolicyFor(state), ResetCause.OutOfRange);
    }

    /// <summary>Returns the offset reset policy of a partition.</summary>
    public OffsetReset ResetPolicyFor(PartitionState state) => Options.OffsetResetOfTopic?.Invoke(state.Partition.Topic) ?? Options.AutoOffsetReset;
}
