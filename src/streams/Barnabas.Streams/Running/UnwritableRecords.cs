using Barnabas.Protocol;

namespace Barnabas.Streams.Running;

/// <summary>
/// Tracks the output that a stream thread has failed to write. A broker's rejection aborts the transaction, and the wait for a missing topic can outlast the
/// transaction. This object therefore outlives the thread, so that the replacement thread can pass the same output to the failure handler without sending it.
/// </summary>
internal sealed class UnwritableRecords
{
    private const int MaxRejections = 100;
    private const int MaxMissingTopics = 10_000;

    private static readonly TimeSpan LookupInterval = TimeSpan.FromSeconds(1);

    // Each with the time of its last lookup.
    private readonly Dictionary<string, TimeSpan> _missingTopics = new(StringComparer.Ordinal);

    // The producer's loop adds one, and only to a transaction that has failed.
    private volatile Rejection[] _rejections = [];
    private Rejection? _latest;

    public bool WasMissing(string topic) => _missingTopics.ContainsKey(topic);

    /// <summary>Whether a topic was missing so recently that it is not looked up again.</summary>
    public bool WasJustMissing(string topic, TimeSpan now) => _missingTopics.TryGetValue(topic, out var last) && now - last < LookupInterval;

    public void SetMissing(string topic, bool isMissing, TimeSpan now)
    {
        if (_missingTopics.Count >= MaxMissingTopics)
            _missingTopics.Clear();
        if (isMissing)
            _missingTopics[topic] = now;
        else
            _missingTopics.Remove(topic);
    }

    /// <param name="record">A record that owns its bytes.</param>
    /// <param name="error">The broker's error.</param>
    public void AddRejection(in OutputRecord record, KafkaException error) =>
        _rejections = [.. _rejections.TakeLast(MaxRejections - 1), _latest = new(record, error)];

    /// <summary>The error with which a broker has rejected an equal record; null if there is none.</summary>
    public KafkaException? FindRejection(in OutputRecord record)
    {
        foreach (var rejection in _rejections)
        {
            if (!rejection.Matches(record))
                continue;
            rejection.WasFound = true;
            return rejection.Error;
        }
        return null;
    }

    /// <summary>
    /// Returns an error for the latest record that a broker has rejected since the last call, or null if there is none. Call it after the producer is closed.
    /// </summary>
    public KafkaException? TakeLatest() =>
        Interlocked.Exchange(ref _latest, null) is { } latest
            ? new(
                ErrorCode.TransactionAbortable,
                $"The transaction was aborted because {latest.Record.Topic} rejected a record. OnFailedRecord can skip it only if processing the input again "
                    + $"produces the same record. The broker reported: {latest.Error.Message}",
                latest.Error
            )
            : null;

    public void OnCommitted()
    {
        if (_rejections.Length > 0)
            _rejections = Array.FindAll(_rejections, rejection => !rejection.WasFound);
    }

    private sealed class Rejection(OutputRecord record, KafkaException error)
    {
        public OutputRecord Record => record;

        public KafkaException Error => error;

        public bool WasFound { get; set; }

        // Headers such as a trace context differ in each attempt, but keep their size.
        public bool Matches(in OutputRecord other) =>
            other.Changelog is null
            && other.Topic == record.Topic
            && other.Key.Length == record.Key.Length
            && other.Value.Length == record.Value.Length
            && other.Key.Span.SequenceEqual(record.Key.Span)
            && other.Value.Span.SequenceEqual(record.Value.Span)
            && HeaderBytesOf(other) == HeaderBytesOf(record)
            && (error.ErrorCode != ErrorCode.InvalidTimestamp || other.Timestamp == record.Timestamp);

        private static int HeaderBytesOf(in OutputRecord output) => output.Headers.Sum(header => header.Key.Length + (header.Value?.Length ?? 0));
    }
}
