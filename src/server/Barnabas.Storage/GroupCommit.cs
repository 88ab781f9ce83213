namespace Barnabas.Storage;

/// <summary>
/// Batches the flush requests of one log into rounds. The waiters of a round share one flush, and callers that arrive during it share the next.
/// Thread-safe. No other lock is taken under the round lock.
/// </summary>
internal sealed class GroupCommit(LogServices services, LocalLog log, LogFlusher flusher)
{
    private readonly Lock _roundLock = new();
    private TaskCompletionSource? _nextRound;
    private bool _roundQueued;

    /// <summary>Joins the next round. If no round is queued or running, starts it, on this thread if <paramref name="inline"/> is true.</summary>
    public Task BeginFlush(bool inline)
    {
        Task round;
        lock (_roundLock)
        {
            // Run continuations inline on the flushing thread, which saves a thread switch per acknowledgement.
            _nextRound ??= new TaskCompletionSource();
            round = _nextRound.Task;
            if (_roundQueued)
                return round;
            _roundQueued = true;
        }

        if (inline || !log.Workers.Run(RunRound))
            RunRound();
        return round;
    }

    /// <summary>Runs one flush for all current waiters. Even on failure, completes the waiters and allows the next round to start.</summary>
    private void RunRound()
    {
        TaskCompletionSource round;
        lock (_roundLock)
        {
            round = _nextRound!;
            _nextRound = null;
        }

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
            // Unexpected error: fail the waiters, because their records may not be durable, and rethrow.
            if (e is not Simulation.SimulatedCrashException)
                services.ReportFailure("Flushing", log.TopicPartition, log.LogDirectory, e);
            EndRound(round, new KafkaStorageException($"Error while flushing {log.TopicPartition} in {log.Directory}: {e.Message}", e));
            throw;
        }

        EndRound(round, failure);
    }

    private void EndRound(TaskCompletionSource round, KafkaStorageException? failure)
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
            if (hasNextRound && !log.Workers.Run(RunRound))
                RunRound();
        }
        finally
        {
            if (failure is null)
            {
                round.SetResult();
            }
            else
            {
                round.SetException(failure);
                _ = round.Task.Exception; // A flush after a roll has no waiters; the directory reports the failure.
            }
        }
    }
}
