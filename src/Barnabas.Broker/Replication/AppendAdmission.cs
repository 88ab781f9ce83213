using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Limits the request memory that waits for one log directory, so that a slow disk leaves some to the others. A request above the limit waits for a second
/// at most. After one has timed out, such requests do not wait at all until the backlog has shrunk. Thread-safe.
/// </summary>
/// <param name="maxBytes">The limit for each directory.</param>
/// <param name="time">The clock.</param>
internal sealed class AppendAdmission(long maxBytes, TimeProvider time)
{
    // Smaller requests do not count toward queued.max.request.bytes.
    private const int LargestExemptBytes = 64 * 1024;

    private static readonly TimeSpan MaxExcessWait = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<LogDirectoryState, Backlog> _backlogs = new();

    /// <summary>Enters the append gate of a log. A request with acks=0 is never rejected, because its producer would not retry.</summary>
    /// <exception cref="KafkaException">REQUEST_TIMED_OUT, or KAFKA_STORAGE_ERROR if the directory goes offline.</exception>
    public ValueTask<IoGate.Permit> EnterAsync(UnifiedLog log, int requestBytes, short acks, CancellationToken cancellationToken) =>
        requestBytes <= LargestExemptBytes || acks == 0 || maxBytes == long.MaxValue
            ? log.AppendGate.EnterAsync(cancellationToken)
            : EnterCountedAsync(log, requestBytes, cancellationToken);

    private async ValueTask<IoGate.Permit> EnterCountedAsync(UnifiedLog log, int requestBytes, CancellationToken cancellationToken)
    {
        var backlog = _backlogs.GetOrAdd(log.LogDirectory, static _ => new());
        var waitingBytes = Interlocked.Add(ref backlog.Bytes, requestBytes) - requestBytes;
        if (waitingBytes <= maxBytes / 2) backlog.IsStalled = false;
        try
        {
            if (waitingBytes < maxBytes) return await log.AppendGate.EnterAsync(cancellationToken);
            using var timeout = new CancellationTokenSource(backlog.IsStalled ? TimeSpan.Zero : MaxExcessWait, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            return await log.AppendGate.EnterAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            backlog.IsStalled = true;
            throw new KafkaException(ErrorCode.RequestTimedOut, $"Too many requests are waiting for the log directory {log.LogDirectory.Path}.");
        }
        finally
        {
            Interlocked.Add(ref backlog.Bytes, -requestBytes);
        }
    }

    private sealed class Backlog
    {
        public long Bytes;
        public volatile bool IsStalled;
    }
}
