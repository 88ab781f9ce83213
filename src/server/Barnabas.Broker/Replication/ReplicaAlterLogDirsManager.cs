using System.Collections.Concurrent;
using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Quotas;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Transport;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Moves replicas between this broker's log directories (KIP-113): copies the records to a future log, reports the new directory to the controller, and then
/// swaps the logs. A move runs in short steps, so that moves and flushes can share the storage threads.
/// </summary>
/// <remarks>Lock order: the manager's lock, then a move's lock, then the locks of the storage layer.</remarks>
internal sealed class ReplicaAlterLogDirsManager(
    ReplicaManager replicas,
    ReplicaFetchers fetchers,
    LogManager logs,
    StorageWorkers workers,
    AssignmentsManager assignments,
    MetadataCache metadata,
    DynamicBrokerConfig config,
    TimeProvider time,
    ILogger logger
)
{
    private const int MaxDirectoryNameLength = 255;
    private const int MaxBackoffSeconds = 60;
    private static readonly TimeSpan ThrottledPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AssignmentPollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly LogLimiter<(TopicPartition, string)> _rejections = new(time, maxPerMinute: 20);
    private readonly ConcurrentDictionary<Partition, Move> _moves = new();
    private readonly ByteRateLimiter _limiter = new(
        new QuotaWindow(
            config.Current.GetInt("alter.log.dirs.replication.quota.window.num"),
            TimeSpan.FromSeconds(config.Current.GetInt("alter.log.dirs.replication.quota.window.size.seconds"))
        ),
        time
    );

    /// <summary>Starts a move or changes its destination. Specifying the replica's current directory cancels the move.</summary>
    /// <returns>The error code for the AlterReplicaLogDirs response.</returns>
    public ErrorCode Alter(TopicPartition topicPartition, string path)
    {
        try
        {
            var destination = Destination(topicPartition, path);
            lock (_lock)
                return Alter(topicPartition, destination);
        }
        catch (KafkaException e)
        {
            if (_rejections.TryAcquire((topicPartition, path)))
                BrokerLogMessages.MoveRefused(logger, topicPartition, path, e);
            return e.ErrorCode;
        }
    }

    /// <summary>Starts or resumes the move of a replica that has a future log.</summary>
    public void Begin(Partition partition)
    {
        var move = new Move(partition);
        if (!_moves.TryAdd(partition, move))
            return;
        try
        {
            workers.Run(() => Step(move));
        }
        catch
        {
            _moves.TryRemove(partition, out _);
            throw;
        }
    }

    /// <summary>Ends the move of a removed replica. After this returns, the move cannot touch the log of a new topic with the same name.</summary>
    public void Remove(Partition partition)
    {
        lock (_lock)
            Stop(partition);
    }

    private ErrorCode Alter(TopicPartition topicPartition, LogDirectory destination)
    {
        if (replicas.Find(topicPartition) is not { } partition)
        {
            if (replicas.IsOffline(topicPartition))
                return ErrorCode.KafkaStorageError;
            logs.Prefer(topicPartition, destination);
            return ErrorCode.ReplicaNotAvailable;
        }
        if (ReferenceEquals(logs.GetFutureLog(topicPartition)?.LogDirectory, destination.State) && _moves.ContainsKey(partition))
            return ErrorCode.None;
        Stop(partition);
        if (logs.GetFutureLog(topicPartition) is { } future && !ReferenceEquals(future.LogDirectory, destination.State))
            logs.AbandonFutureLog(topicPartition);
        if (!ReferenceEquals(partition.Log.LogDirectory, destination.State))
        {
            logs.GetOrCreateFutureLog(topicPartition, destination);
            Begin(partition);
        }
        return ErrorCode.None;
    }

    private LogDirectory Destination(TopicPartition topicPartition, string path)
    {
        if (LogFileNames.FutureDirectory(topicPartition, Guid.Empty.ToString("N")).Length > MaxDirectoryNameLength)
            throw new KafkaException(ErrorCode.InvalidTopicException, "The topic name is too long.");
        var directory = logs.Directories.FirstOrDefault(d => d.Path == path)
            ?? throw new KafkaException(ErrorCode.LogDirNotFound, $"Log dir '{path}' is not found in the config.");
        if (directory.State.IsOffline)
            throw new KafkaStorageException($"Log directory {path} is offline");
        return logs.IsCordoned(directory) ? throw new KafkaException(ErrorCode.InvalidReplicaAssignment, $"Log directory {path} is cordoned") : directory;
    }

    private int LocalId => replicas.Context.LocalId;

    private bool SupportsDirectoryAssignment => metadata.Image.Features.SupportsDirectoryAssignment;

    /// <summary>Waits for a step in progress and prevents further ones.</summary>
    private void Stop(Partition partition)
    {
        if (!_moves.TryGetValue(partition, out var move))
            return;
        lock (move.Gate)
            End(move);
    }

    private void End(Move move)
    {
        if (!_moves.TryRemove(KeyValuePair.Create(move.Partition, move)))
            return;
        move.Partition.HasMoveFailed = false;
        var directory = logs.DirectoryOf(move.Partition.Log).Id;
        // A replica that has gone offline has no directory.
        assignments.Update(move.Partition.Id, state => state.Directory is null ? state : state.InDirectory(directory));
    }

    private void Step(Move move)
    {
        try
        {
            StepAndSchedule(move);
        }
        catch (OutOfMemoryException e)
        {
            // The controller may already expect the replica in its new directory. A restart resumes the move.
            FatalError.Exit("Failed to continue the move of a replica to another log directory.", e);
        }
    }

    private void StepAndSchedule(Move move)
    {
        TimeSpan? pause;
        lock (move.Gate)
        {
            if (_moves.GetValueOrDefault(move.Partition) != move)
                return;
            try
            {
                pause = Advance(move);
                (move.Failures, move.Partition.HasMoveFailed) = (0, false);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                pause = OnFailed(move, e);
            }
        }
        if (pause is { } delay)
            workers.Schedule(delay, () => Step(move));
    }

    /// <returns>The pause before the next step, or null if the move has ended.</returns>
    private TimeSpan? Advance(Move move)
    {
        var topicPartition = move.Partition.TopicPartition;
        if (logs.GetFutureLog(topicPartition) is not { } future || move.Partition.Log.LogDirectory.IsOffline)
            throw new KafkaStorageException($"A log directory of {topicPartition} is offline");
        // The controller already places an accepted replica in its new directory, so the remainder is not throttled.
        var destination = logs.DirectoryOf(future).Id;
        var registration = metadata.Image.Topics.Find(move.Partition.TopicId)?.Partition(topicPartition.Partition);
        var isAccepted = move.IsReported && registration?.Replicas.Contains(LocalId) == true && registration.Directory(LocalId) == destination;
        var rate = config.Current.GetLong("replica.alter.log.dirs.io.max.bytes.per.second");
        if (!isAccepted && _limiter.IsExceeded(rate))
            return ThrottledPause;
        var endOffset = move.Partition.Log.LogEndOffset;
        var copied = logs.CopyToFuture(topicPartition);
        _limiter.Record(Math.Max(0, copied), rate);
        // Under continuous writes, every step may find more records to copy.
        if (copied > 0 && future.LogEndOffset < endOffset)
            return TimeSpan.Zero;
        if (isAccepted || !SupportsDirectoryAssignment)
        {
            if (!logs.ReplaceWithFuture(topicPartition, move.Partition.ReplaceLog))
                return ThrottledPause;
            End(move);
            fetchers.OnMoved(move.Partition);
            return null;
        }
        if (!move.IsReported)
            assignments.Update(move.Partition.Id, state => state with { Destination = destination });
        move.IsReported = true;
        return AssignmentPollInterval;
    }

    private TimeSpan? OnFailed(Move move, Exception error)
    {
        var partition = move.Partition;
        if (logs.GetFutureLog(partition.TopicPartition) is null || partition.Log.LogDirectory.IsOffline)
        {
            End(move);
            partition.HasMoveFailed = true;
            BrokerLogMessages.MoveFailed(logger, partition.TopicPartition, error);
            return null;
        }
        partition.HasMoveFailed = true;
        var seconds = (int)ExponentialBackoff.After(++move.Failures, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(MaxBackoffSeconds)).TotalSeconds;
        // A full disk, or a truncation of the source during a step, is expected.
        ReplicationLogMessages.MoveDelayed(logger, error is KafkaException ? LogLevel.Warning : LogLevel.Error, partition.TopicPartition, seconds, error);
        return TimeSpan.FromSeconds(seconds);
    }

    private sealed class Move(Partition partition)
    {
        public Partition Partition => partition;

        /// <summary>Held during each step.</summary>
        public Lock Gate { get; } = new();

        public int Failures { get; set; }

        /// <summary>Whether the copy has caught up, so that the destination is reported to the controller.</summary>
        public bool IsReported { get; set; }
    }
}
