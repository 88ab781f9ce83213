using Barnabas.Protocol.Threading;

namespace Barnabas.Storage;

/// <summary>
/// Batches the flush requests of one log into rounds. The waiters of a round share one flush, and callers that arrive during it share the next.
/// Thread-safe. No other lock is taken under the round lock.
/// </summary>
internal sealed class GroupCommit(LogServices services, LocalLog log, LogFlusher flusher)
{
    private readonly Lock _roundLock = new();

    // One task per waiter, so that each continues on the flushing thread. A shared task would queue all but its first continuation to the thread pool.
    private List<TaskCompletionSource>? _nextRound;
    private bool _roundQueued;

    /// <summary>Joins the next round. If no round is queued or running, starts it, on this thread if <paramref name="inline"/> is true.</summary>
    public Task BeginFlush(bool inline)
    {
        var waiter = new TaskCompletionSource();
        lock (_roundLock)
        {
            (_nextRound ??= []).Add(waiter);
            if (_roundQueued)
                return waiter.Task;
            _roundQueued = true;
        }

        StartRound(inline);
        return waiter.Task;
    }

    private void StartRound(bool inline)
    {
        try
        {
            FailurePoint.Reach("log.flush.queue");
            if (!inline && log.Workers.Run(RunRound))
                return;
        }
        catch (OutOfMemoryException e)
        {
            // Otherwise, all later callers would wait for a round that never runs.
            EndRound(TakeRound(), new KafkaStorageException($"Failed to schedule a flush of {log.TopicPartition}: {e.Message}", e));
            return;
        }

        RunRound();
    }

    private List<TaskCompletionSource> TakeRound()
    {
        lock (_roundLock)
        {
            var round = _nextRound!;
            _nextRound = null;
            return round;
        }
    }

    /// <summary>Runs one flush for all current waiters. Even on failure, completes the waiters and allows the next round to start.</summary>
    private void RunRound()
    {
        var round = TakeRound();
        KafkaStorageException? failure = null;
        try
        {
            flusher.Flush(completely: false);
        }
        catch (KafkaStorageException e)
        {
            failure = e;
        }
        catch (ObjectDisposedException e)
        {
            failure = new KafkaStorageException($"The log {log.TopicPartition} in {log.Directory} was closed", e);
        }
        catch (Exception e)
        {
            // Unexpected error: fail the waiters, because their records may not be durable. A later flush can succeed after a lack of memory.
            if (e is not Simulation.SimulatedCrashException)
                services.ReportFailure("Flushing", log.TopicPartition, log.LogDirectory, e);
            EndRound(round, new KafkaStorageException($"Error while flushing {log.TopicPartition} in {log.Directory}: {e.Message}", e));
            if (e is OutOfMemoryException)
                return;
            throw;
        }

        EndRound(round, failure);
    }

    private void EndRound(List<TaskCompletionSource> round, KafkaStorageException? failure)
    {
        bool hasNextRound;
        lock (_roundLock)
        {
            hasNextRound = _nextRound is not null;
            _roundQueued = hasNextRound;
        }

        try
        {
            // The next fdatasync begins before this one's waiters are served.
            if (hasNextRound)
                StartRound(inline: false);
        }
        finally
        {
            foreach (var waiter in round)
                Complete(waiter, failure);
        }
    }

    private static void Complete(TaskCompletionSource waiter, KafkaStorageException? failure)
    {
        if (failure is null)
        {
            waiter.SetResult();
            return;
        }

        waiter.SetException(failure);
        _ = waiter.Task.Exception; // A flush after a roll is not awaited; the directory reports the failure.
    }
}
