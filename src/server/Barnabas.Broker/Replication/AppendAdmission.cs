using System.Buffers.Binary;
using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Limits the memory held by produce requests that are waiting for one log directory, so that a slow disk cannot use up the request memory that other
/// directories need. A request that exceeds the limit waits with a timeout. After one such request times out, later requests that exceed the limit fail
/// immediately, unless they have a longer timeout. This continues until the backlog has shrunk. Thread-safe.
/// </summary>
/// <param name="maxBytes">The limit for each directory.</param>
/// <param name="producers">The limit for new producers, which is checked inside the gate.</param>
/// <param name="time">The clock.</param>
internal sealed class AppendAdmission(long maxBytes, ProducerLimit producers, TimeProvider time)
{
    private const int MaxExcessWaitMs = 1000;

    private readonly ConcurrentDictionary<LogDirectoryState, Backlog> _backlogs = new();

    /// <summary>Enters the append gate of a log. A request with acks=0 is never rejected, because its producer would not retry.</summary>
    /// <exception cref="KafkaException">
    /// REQUEST_TIMED_OUT, POLICY_VIOLATION for a new producer, or KAFKA_STORAGE_ERROR if the directory goes offline.
    /// </exception>
    public ValueTask<IoGate.Permit> EnterAsync(
        UnifiedLog log,
        int requestBytes,
        ProduceRequest request,
        ReadOnlySpan<byte> batch,
        CancellationToken cancellationToken
    )
    {
        var entering =
            requestBytes <= RequestMemory.LargestExemptBytes || request.Acks == 0 || maxBytes == long.MaxValue
                ? log.AppendGate.EnterAsync(cancellationToken)
                : EnterCountedAsync(log, requestBytes, MaxWaitMs(request, batch), cancellationToken);
        return producers.AppliesTo(log, batch)
            ? CheckProducerAsync(entering, log, BinaryPrimitives.ReadInt64BigEndian(batch[RecordBatchLayout.ProducerIdOffset..]))
            : entering;
    }

    private async ValueTask<IoGate.Permit> CheckProducerAsync(ValueTask<IoGate.Permit> entering, UnifiedLog log, long producerId)
    {
        var permit = await entering;
        try
        {
            producers.Check(log, producerId);
            return permit;
        }
        catch
        {
            permit.Dispose();
            throw;
        }
    }

    // A retry reorders the batches of a producer that is not idempotent, so its request is rejected only when it would time out anyway.
    private static int MaxWaitMs(ProduceRequest request, ReadOnlySpan<byte> batch) =>
        ProducedRecords.IsIdempotent(batch) ? MaxExcessWaitMs : Math.Max(MaxExcessWaitMs, request.TimeoutMs);

    private async ValueTask<IoGate.Permit> EnterCountedAsync(UnifiedLog log, int requestBytes, int maxWaitMs, CancellationToken cancellationToken)
    {
        var backlog = _backlogs.GetOrAdd(log.LogDirectory, static _ => new());
        var waitingBytes = Interlocked.Add(ref backlog.Bytes, requestBytes) - requestBytes;
        if (waitingBytes <= maxBytes / 2)
            backlog.LongestExpiredWaitMs = 0;
        try
        {
            if (waitingBytes < maxBytes)
                return await log.AppendGate.EnterAsync(cancellationToken);
            using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(maxWaitMs <= backlog.LongestExpiredWaitMs ? 0 : maxWaitMs), time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            return await log.AppendGate.EnterAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            backlog.LongestExpiredWaitMs = Math.Max(backlog.LongestExpiredWaitMs, maxWaitMs);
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
        public volatile int LongestExpiredWaitMs;
    }
}
