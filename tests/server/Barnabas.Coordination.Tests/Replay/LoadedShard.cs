using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Coordination.Tests.Replay;

/// <summary>One shard that the real runtime has loaded from a log. Operations complete synchronously, in virtual time.</summary>
internal sealed class LoadedShard<TShard> : IDisposable
    where TShard : class, ICoordinatorShard
{
    private static readonly TopicPartition Partition = new("state", 0);

    private readonly QueueScheduler _scheduler = new();
    private readonly ManualTimeProvider _time = new();
    private readonly CoordinatorRuntime<TShard> _runtime;
    private int _epoch;

    public LoadedShard(
        CompactableLog log,
        ICoordinatorRecordSerde serde,
        Func<CoordinatorShardContext, TShard> create,
        long elapsedMs = 0,
        CoordinatorBudget? budget = null
    )
    {
        Log = log;
        // A shard that loads a longer log must not generate the member IDs of its predecessor again.
        var random = new Random((int)log.LogEndOffset);
        _runtime = new(new(-1, 5_000, 8_192, CompressionType.None), log, serde, create, _time, random, _scheduler, NullLogger.Instance)
        {
            Budget = budget ?? CoordinatorBudget.Unlimited(),
        };
        Advance(elapsedMs);
        Reload();
    }

    public CompactableLog Log { get; }

    /// <summary>The size of the state, as the budget counts it.</summary>
    public long UsedBytes => _runtime.Budget.UsedBytes;

    public long ElapsedMs { get; private set; }

    public TShard Shard => Complete(_runtime.ReadAsync(Partition, shard => shard));

    public void Reload()
    {
        _runtime.Load(Partition, ++_epoch);
        Advance(0);
        Advance(0);
    }

    public void Advance(long ms)
    {
        ElapsedMs += ms;
        _time.Advance(ms);
        _scheduler.RunAll();
    }

    /// <exception cref="KafkaException">The operation or its append failed.</exception>
    public T Write<T>(Func<TShard, CoordinatorResult<T>> operation) => Complete(_runtime.WriteAsync(Partition, operation));

    public T WriteTransactional<T>(long producerId, Func<TShard, CoordinatorResult<T>> operation) =>
        Complete(_runtime.WriteTransactionalAsync(Partition, new TransactionalProducer(producerId, 0, null), operation));

    public void WriteMarker(long producerId, bool commits) =>
        Complete((Task<bool>)_runtime.CompleteTransactionAsync(Partition, new TransactionEnd(producerId, 0, 0, commits, 2)));

    public void Dispose()
    {
        _runtime.Dispose();
        _scheduler.RunAll();
    }

    private T Complete<T>(Task<T> task)
    {
        _scheduler.RunAll();
        // A run that could not be scheduled is retried after a backoff.
        if (!task.IsCompleted)
            Advance(100);
        Assert.True(task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }
}
