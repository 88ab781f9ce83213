using Barnabas.Protocol.Threading;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Simulation;

namespace Barnabas.Storage.Flushing;

/// <summary>An append that was copied to the journal under a token, and the end of its log after it.</summary>
internal readonly record struct JournaledAppend(LogFlusher Log, long Token, LogEnd End);

/// <summary>
/// Runs the flush rounds of a log directory. A round makes the small appends since the previous one durable with one write to the <see cref="Journal"/>, and
/// only one runs at a time. Rounds read no segment, so a slow file does not delay them. Thread-safe. No other lock is taken under its own.
/// </summary>
internal sealed class DirectoryFlusher(LogServices services, LogDirectoryState directory)
{
    /// <summary>The requester of a flush whose client sends small requests without waiting for their responses.</summary>
    public const long PipeliningRequester = -1;

    private readonly Lock _lock = new();
    private readonly LoneFlusher _loneFlusher = new();
    private readonly RoundSpacing _spacing = new();
    private readonly Journal _journal = new(services, directory);
    private List<JournaledAppend> _staged = [];
    private JournalFrame? _frame;
    private JournalFrame? _spareFrame;
    private volatile bool _isEnabled;
    private volatile bool _hasJournal;
    private long _appendsWithoutJournal;
    private long _lastAppendTimestamp;
    private long _lastRoundTimestamp;
    private bool _isPipelined;
    private bool _isCreating;
    private bool _isRunning;

    /// <summary>Allows a journal to be created, once that of the previous process has been replayed.</summary>
    public void EnableJournal() => _isEnabled = true;

    /// <summary>Whether a log with this much unflushed data should use the journal. Counts the appends that would, if there is no journal.</summary>
    public bool AcceptsSmallAppend(long unflushedBytes)
    {
        if (!_isEnabled || unflushedBytes > services.Journal.MaxUnflushedBytes)
            return false;
        if (_hasJournal)
            return true;
        Interlocked.Increment(ref _appendsWithoutJournal);
        return false;
    }

    public long NewToken() => _journal.NewToken();

    /// <summary>Copies an append to the next round, which <see cref="BeginRound"/> starts.</summary>
    /// <returns>False if the round is full.</returns>
    public bool TryStage(in JournaledAppend append, in JournalAddress address, ReadOnlySpan<byte> records)
    {
        lock (_lock)
        {
            if (!_frame!.TryAdd(address, records))
                return false;
            _staged.Add(append);
            Volatile.Write(ref _lastAppendTimestamp, services.Time.GetTimestamp());
            return true;
        }
    }

    /// <summary>Starts a round for the staged appends, unless one is running. They then join the next one.</summary>
    /// <param name="requester">A positive ID if the caller is otherwise idle and may run the round itself, <see cref="PipeliningRequester"/>, or 0.</param>
    public void BeginRound(long requester)
    {
        bool creates,
            starts;
        lock (_lock)
        {
            creates = !_isCreating && !_hasJournal && _appendsWithoutJournal > services.Journal.AppendsBeforeCreation;
            _isPipelined |= requester == PipeliningRequester;
            starts = !_isRunning && _staged.Count > 0;
            (_isCreating, _isRunning) = (_isCreating || creates, _isRunning || starts);
        }

        if (creates)
            services.Workers.For(directory).Run(() => services.Isolate(DirectoryJobs.JournalJob, directory, CreateJournal));
        if (starts && _loneFlusher.ShouldFlushInline(requester))
            RunRound();
        else if (starts)
            QueueRound();
    }

    /// <summary>Erases old entries from the journal, or allows another attempt to create it if it is missing. Called periodically.</summary>
    public void MaintainJournal()
    {
        if (_journal.AbandonIfRemoved() is { } logs)
        {
            _hasJournal = false;
            JournalLogMessages.Removed(services.Logger, _journal.FilePath);
            foreach (var log in logs)
                log.BeginSegmentFlush(force: true);
        }

        _journal.Expire();
        lock (_lock)
            _isCreating = false;
    }

    /// <inheritdoc cref="Journal.Close"/>
    public void CloseJournal(bool deletes) => _journal.Close(deletes);

    private void CreateJournal()
    {
        if (_journal.TryCreate() is not { } frameBytes)
            return;
        var (frame, spare) = (new JournalFrame(frameBytes), new JournalFrame(frameBytes));
        lock (_lock)
            (_frame, _spareFrame, _hasJournal) = (_frame ?? frame, _spareFrame ?? spare, true);
    }

    private void QueueRound()
    {
        try
        {
            if (services.Workers.For(directory, StorageLane.Rounds).Run(RunSpacedRound))
                return;
        }
        catch (OutOfMemoryException e)
        {
            // No thread could be started, and all later appends would wait for this round.
            services.ReportFailure(DirectoryJobs.JournalJob, directory, e);
        }

        RunRound();
    }

    private void RunSpacedRound()
    {
        bool isPipelined;
        lock (_lock)
            (isPipelined, _isPipelined) = (_isPipelined, false);
        if (_spacing.DelayAfter(services.Time.GetElapsedTime(_lastRoundTimestamp), isPipelined) is { } delay && services.Workers.TrySleep(delay))
            _spacing.OnDelayed(delay, services.Time.GetElapsedTime(Volatile.Read(ref _lastAppendTimestamp)));
        RunRound();
    }

    private void RunRound()
    {
        List<JournaledAppend> appends;
        JournalFrame frame;
        lock (_lock)
        {
            (appends, _staged) = (_staged, []);
            frame = _frame!;
            (_frame, _spareFrame) = (_spareFrame, frame);
        }

        var isDurable = TryWrite(frame, appends);
        foreach (var append in appends)
            append.Log.Progress.OnRoundEnded(append, isDurable);
        bool hasNext;
        lock (_lock)
        {
            AddReceipts(appends);
            hasNext = _isRunning = _staged.Count > 0;
        }

        // The next round begins before the waiters are served, because their continuations run on this thread.
        if (hasNext)
            QueueRound();
        LogFlusher? previous = null;
        foreach (var append in appends)
        {
            if (append.Log != previous)
                append.Log.OnRoundEnded();
            previous = append.Log;
        }
    }

    private void AddReceipts(List<JournaledAppend> appends)
    {
        for (var i = 0; i < appends.Count; i++)
        {
            var (log, token, end) = appends[i];
            if (i + 1 == appends.Count || appends[i + 1].Log != log)
                _frame!.AddReceipt(token, Math.Min(end.Offset, log.Progress.FlushedOffset));
        }
    }

    private bool TryWrite(JournalFrame frame, List<JournaledAppend> appends)
    {
        try
        {
            _lastRoundTimestamp = services.Time.GetTimestamp();
            var bytes = frame.Take();
            FailurePoint.Reach("log.flush.round");
            var isDurable = !directory.IsOffline && _journal.TryWrite(bytes, appends);
            _loneFlusher.RecordFlushTime(services.Time.GetElapsedTime(_lastRoundTimestamp));
            return isDurable;
        }
        catch (KafkaStorageException)
        {
            // The directory has logged that it is offline or full. If it is only full, the logs flush their segments instead.
            return false;
        }
        catch (Exception e) when (e is not SimulatedCrashException)
        {
            services.ReportFailure(DirectoryJobs.JournalJob, directory, e);
            return false;
        }
    }
}
