using Barnabas.Connect.Secrets;
using Barnabas.Connect.Stores;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// Commits the offsets of an at-least-once source task in the background, so that a waiting poll does not delay commits, and an offline offsets partition does
/// not delay polls. One write is in flight at a time, which keeps offsets in order and their memory bounded. Never calls the plugin.
/// </summary>
internal sealed class SourceOffsetCommitter(
    ConnectorTaskId id,
    SubmittedBatches batches,
    IOffsetStore store,
    JournalWriter? journal,
    SourceTaskSetup setup,
    RecordLedger records,
    Func<Task> storeLosses,
    WaitReport waits,
    TimeProvider time,
    ILogger logger
)
{
    // An idle source's position can advance continuously, as a database's log does. Committing it rarely repeats no record.
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(10);

    private readonly Signal _due = new(time);
    private readonly OffsetKeys _keys = new();
    private readonly Dictionary<ByteKey, byte[]?> _unwritten = [];
    private bool _hasUnwritten;
    private bool _isRequested;
    private (long Previous, long Last) _settled;
    private volatile bool _hasCommitted;
    private volatile bool _isFailing;

    // Set until a write succeeds. A commit repeats the keys of an interrupted commit, but not those of an interrupted conversion.
    private volatile bool _isCommitUnconfirmed;
    private volatile bool _isConversionUnconfirmed;

    /// <summary>Whether a commit has succeeded since <see cref="ResetCommitted"/>. Thread-safe.</summary>
    public bool HasCommitted => _hasCommitted;

    public void ResetCommitted() => _hasCommitted = false;

    /// <summary>Starts a commit before the interval has passed, unless the last one failed. Thread-safe.</summary>
    public void RequestCommit()
    {
        if (_isFailing)
            return;
        Volatile.Write(ref _isRequested, true);
        _due.Set();
    }

    /// <summary>Commits at each interval until the token is cancelled.</summary>
    /// <exception cref="Data.DataException">An offset cannot be serialized.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var committedAt = time.GetTimestamp();
        while (!cancellationToken.IsCancellationRequested)
        {
            await _due.PauseAsync(TimerLimits.Clamp(setup.FlushInterval), cancellationToken);
            if (cancellationToken.IsCancellationRequested)
                return;
            if (setup.AdaptsFlushInterval && !HasWork() && time.GetElapsedTime(committedAt) < IdleInterval)
                continue;
            committedAt = time.GetTimestamp();
            Collect();
            if (journal is not null)
                await journal.FlushAsync(cancellationToken);
            var write = WriteAsync(isFinal: false, cancellationToken);
            await write.Joined().WaitAsync(TimerLimits.Clamp(setup.FlushTimeout), time, cancellationToken).Ended();
            if (!write.IsCompleted && !cancellationToken.IsCancellationRequested)
                waits.CommitStalled("the offsets topic to accept an offset commit, which has exceeded offset.flush.timeout.ms");
            await write;
        }
    }

    /// <summary>Commits what is left, after <see cref="RunAsync"/> has ended.</summary>
    public Task CommitFinallyAsync(CancellationToken cancellationToken)
    {
        Collect();
        return WriteAsync(isFinal: true, cancellationToken);
    }

    /// <summary>
    /// Discards unconfirmed offset writes. Otherwise, a cancelled write could arrive after the task has ended, and overwrite an offset reset or the offsets of
    /// the next task instance. Thread-safe.
    /// </summary>
    public Task DiscardPendingAsync() => _isCommitUnconfirmed || _isConversionUnconfirmed ? store.DiscardPendingAsync() : Task.CompletedTask;

    // A record is counted shortly before its offset becomes committable, so it causes two commits.
    private bool HasWork()
    {
        var (earlier, settled) = (_settled.Previous, records.CountSettled());
        _settled = (_settled.Last, settled);
        return Interlocked.Exchange(ref _isRequested, false) || (!_isFailing && (settled != earlier || batches.OffsetCount >= SubmittedBatches.MaxOffsets / 2));
    }

    // While writes fail, further offsets stay with the batches, whose limit then stops the polling.
    private void Collect()
    {
        if (_unwritten.Count >= SubmittedBatches.MaxOffsets || batches.TakeCommittable() is not { } offsets)
            return;
        offsets.MoveTo(_unwritten, id.Connector, _keys);
        _hasUnwritten = true;
    }

    private async Task WriteAsync(bool isFinal, CancellationToken cancellationToken)
    {
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_unwritten.Count > 0)
            {
                await storeLosses();
                await store.VerifyAsync([.. _unwritten.Keys.Select(key => key.Bytes)], waits.CommitStalled, cancellationToken);
                _isCommitUnconfirmed = true;
                await SetAsync([.. _unwritten.Select(offset => KeyValuePair.Create(offset.Key.Bytes, offset.Value))]);
                _isCommitUnconfirmed = false;
                _unwritten.Clear();

                // The task's requests were ignored while writes failed, and its polling may be waiting for these offsets.
                if (batches.OffsetCount >= SubmittedBatches.MaxOffsets / 2)
                    _due.Set();
            }

            if (_hasUnwritten)
                _hasCommitted = true;
            _hasUnwritten = false;
            if (!isFinal && store is ProtectedOffsetStore { NeedsConversion: true } outdated)
            {
                _isConversionUnconfirmed = true;
                await outdated.ConvertAsync(SetAsync, cancellationToken);
                _isConversionUnconfirmed = false;
            }

            _isFailing = false;
            waits.CommitStalled(null);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            if (isFinal && _unwritten.Count > 0)
                SourceTaskLogMessages.FinalCommitFailed(logger, id, "the offsets topic did not accept the write in time");
        }
        catch (Exception error) when (isFinal)
        {
            SourceTaskLogMessages.FinalCommitFailed(logger, id, error.Message);
        }
        catch (Exception error)
        {
            _isFailing = true;
            TaskLogMessages.CommitFailed(logger, id, error.Message);
            waits.CommitStalled($"an offset commit to succeed: {error.Message}");
        }

        // Cancellation ends only the wait for a record that the store's producer has accepted.
        Task SetAsync(IReadOnlyList<KeyValuePair<byte[], byte[]?>> offsets) => store.SetAsync(offsets, cancellationToken).Joined().WaitAsync(cancellationToken);
    }
}
