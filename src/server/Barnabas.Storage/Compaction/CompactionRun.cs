namespace Barnabas.Storage.Compaction;

/// <summary>
/// One compaction of one log, from <see cref="MaintenanceLock.TryBeginCompaction"/> to its end. Runs the steps of a <see cref="Cleaner"/> under
/// the log's maintenance lock until they are done or the compaction is aborted. One thread takes the steps; any thread may call <see cref="End"/>.
/// </summary>
internal sealed class CompactionRun(UnifiedLog log, Cleaner cleaner, long startMs)
{
    private readonly IEnumerator<Action?> _steps = cleaner.Steps().GetEnumerator();
    private volatile bool _hasEnded;

    public UnifiedLog Log => log;

    public CleanerStats Stats => cleaner.Stats;

    /// <summary>When the compaction began, in Unix epoch milliseconds.</summary>
    public long StartMs => startMs;

    /// <summary>Whether all steps were taken.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>
    /// Whether the compaction must stop: it was ended or aborted by another operation, the log is closed, the disk is full or offline, or the cleanup policy no
    /// longer includes compaction.
    /// </summary>
    public bool IsAborted => _hasEnded || log.Maintenance.IsCompactionAborted || !log.IsOpen || log.LogDirectory.IsFull || !log.Config.Compact;

    /// <summary>Takes the next step.</summary>
    /// <returns>False if the compaction is complete or aborted.</returns>
    public bool Step()
    {
        Action? unlocked;
        using (log.Maintenance.Enter())
        {
            if (IsAborted)
                return false;
            IsComplete = !_steps.MoveNext();
            if (IsComplete)
                return false;
            unlocked = _steps.Current;
        }

        unlocked?.Invoke();
        return true;
    }

    /// <summary>Removes an unfinished output and releases the log. Further calls do nothing.</summary>
    /// <returns>Whether retention was deferred during the compaction.</returns>
    public bool End()
    {
        using var maintenance = log.Maintenance.Enter();
        if (_hasEnded)
            return false;
        _hasEnded = true;
        try
        {
            _steps.Dispose();
            cleaner.DiscardOutput();
        }
        catch (IOException e)
        {
            // Recovery would discard every later swap above a leftover output, after that swap's sources were removed.
            var message = $"Error while removing an unfinished compacted segment of {log.TopicPartition}";
            log.LogDirectory.TakeOffline(message, e, new KafkaStorageException($"{message}: {e.Message}", e));
        }

        return log.Maintenance.EndCompaction();
    }
}
