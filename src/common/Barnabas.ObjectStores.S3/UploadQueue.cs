using Microsoft.Extensions.Logging;

namespace Barnabas.ObjectStores.S3;

/// <summary>
/// Runs only as many large uploads as the measured bandwidth serves well, so that on a slow link they finish one after another. The upload with the fewest
/// remaining bytes is next. An upload that has stopped sending does not delay the others. Thread-safe.
/// </summary>
internal sealed class UploadQueue(string store, TimeProvider time, ILogger logger)
{
    private const int MinQueuedBytes = 2 * 1024 * 1024;

    // Another upload starts if those that are running average this rate. If only each connection is slow, the limit therefore keeps growing.
    private const int MinBytesPerSecond = 256 * 1024;

    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LoggedWait = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(10);

    // In order of arrival. Guards all state, including that of the uploads.
    private readonly List<Upload> _uploads = [];
    private double _bytesPerSecond;
    private long _measuredAt = time.GetTimestamp();
    private long? _loggedAt;

    private TimeProvider Time => time;

    /// <summary>Adds an upload of a size, which the caller disposes when it has ended.</summary>
    public Upload Add(long bytes, ObservedContent? content = null)
    {
        var upload = new Upload(this, bytes >= MinQueuedBytes, content);
        lock (_uploads)
            _uploads.Add(upload);
        return upload;
    }

    // The caller holds the lock.
    private void Admit(int sentBytes = 0)
    {
        var now = time.GetTimestamp();
        _bytesPerSecond = (_bytesPerSecond * Math.Exp(-(time.GetElapsedTime(_measuredAt, now) / RateWindow))) + (sentBytes / RateWindow.TotalSeconds);
        _measuredAt = now;
        if (!_uploads.Exists(static upload => upload.Turn is not null))
            return;
        var free = 1 + (int)(_bytesPerSecond / MinBytesPerSecond) - CountRunning();
        foreach (var next in _uploads.Where(static upload => upload.Turn is not null).OrderBy(static upload => upload.RemainingBytes).Take(free).ToList())
        {
            next.Turn!.SetResult();
            (next.Turn, next.ActiveAt) = (null, now);
        }
    }

    private int CountRunning() => _uploads.Count(upload => upload.ActiveAt is { } activeAt && time.GetElapsedTime(activeAt) < IdleTime);

    private void Poll(long waitingSince)
    {
        int running,
            waiting;
        long rate;
        lock (_uploads)
        {
            Admit();
            if (time.GetElapsedTime(waitingSince) < LoggedWait || (_loggedAt is { } loggedAt && time.GetElapsedTime(loggedAt) < LogInterval))
                return;
            _loggedAt = time.GetTimestamp();
            (running, waiting, rate) = (CountRunning(), _uploads.Count(static upload => upload.Turn is not null), (long)_bytesPerSecond);
        }
        S3LogMessages.UploadsAreSlow(logger, store, rate / 1024, running, waiting);
    }

    /// <summary>The place of one object in the queue.</summary>
    internal sealed class Upload(UploadQueue queue, bool isQueued, ObservedContent? content) : IDisposable
    {
        public long RemainingBytes { get; private set; }

        /// <summary>Not null while the upload waits.</summary>
        public TaskCompletionSource? Turn { get; set; }

        /// <summary>When a queued upload last started or sent data; null while it waits.</summary>
        public long? ActiveAt { get; set; }

        /// <summary>Waits until the upload may send its next part.</summary>
        public async Task WaitAsync(long remainingBytes, CancellationToken cancellationToken)
        {
            if (!isQueued)
                return;
            var (turn, since) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), queue.Time.GetTimestamp());
            lock (queue._uploads)
            {
                (RemainingBytes, Turn, ActiveAt) = (remainingBytes, turn, null);
                queue.Admit();
            }

            content?.SetQueued(true);
            while (!turn.Task.IsCompleted)
            {
                if (await Task.WhenAny(turn.Task, Task.Delay(PollInterval, queue.Time, cancellationToken)) == turn.Task)
                    break;
                cancellationToken.ThrowIfCancellationRequested();
                queue.Poll(since);
            }
            content?.SetQueued(false);
        }

        public void OnSent(int bytes)
        {
            lock (queue._uploads)
            {
                if (ActiveAt is not null)
                    ActiveAt = queue.Time.GetTimestamp();
                queue.Admit(bytes);
            }
        }

        public void Dispose()
        {
            lock (queue._uploads)
            {
                queue._uploads.Remove(this);
                queue.Admit();
            }
        }
    }
}
