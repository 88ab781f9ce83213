using System.Net;
using System.Net.Sockets;
using Barnabas.Protocol;
using Barnabas.Streams.Nodes;

namespace Barnabas.Streams.Running;

/// <summary>
/// Re-reads a table's input topic through the table's source node, so that the restored table has the same rows and timestamps as before. The source node runs
/// alone, without its children. Not thread-safe.
/// </summary>
internal sealed class SourceTableReader : IDisposable
{
    private readonly StreamTask _source;
    private readonly SkippedOffsets _skipped;
    private readonly bool _maySkip;
    private readonly bool _hasTimestampExtractor;

    public SourceTableReader(StreamsInstance instance, string topic, StreamTask task)
    {
        _skipped = new(task, topic);
        var part = instance.Layout.Parts[instance.Layout.PartOf(topic)];
        part = part with { Nodes = [.. part.Nodes.Where(node => node.Topics.Contains(topic))] };
        // The dead letter was written the first time. A record that fails because of an outage may be a row of the table, so it is never skipped.
        var handler = instance.Options.OnFailedRecord;
        var options = instance.Options with
        {
            DeadLetterTopic = null,
            OnFailedRecord = (record, error) =>
                handler is null || IsOutage(error) || _skipped.WasProcessed(record.Origin.Offset) ? FailureResponse.Fail : handler(record, error),
        };
        var failures = new FailedRecordHandler(options, instance.Logger);
        _source = new(instance.Topology, part, task.Partition, instance.Options, RefuseOutput, instance.Now, failures: failures);
        (_maySkip, _hasTimestampExtractor) = (handler is not null, ((ISource)_source.NodeOf(part.Nodes[0].Name)).HasTimestampExtractor);
    }

    /// <returns>The timestamp of the row; negative if the source skips the record.</returns>
    public long TimeOf(in InputRecord record)
    {
        if (_skipped.WasProcessed(record.Offset))
            return _hasTimestampExtractor ? _source.Process(record) : record.Timestamp;
        return _maySkip ? _source.Process(record) : _source.WithExtractedTime(record).Timestamp;
    }

    public void Dispose() => _source.Dispose();

    // A corrupt record must not match, or it would block every restoration. Parsers throw IOException, and registry clients report an unknown schema with
    // a subclass of HttpRequestException.
    private static bool IsOutage(Exception error) =>
        error switch
        {
            SocketException or HttpIOException or TimeoutException or OperationCanceledException => true,
            KafkaException { IsRetriable: true, ErrorCode: not ErrorCode.CorruptMessage } => true,
            HttpRequestException { StatusCode: >= HttpStatusCode.InternalServerError or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests } =>
                true,
            HttpRequestException { StatusCode: null } when error.GetType() == typeof(HttpRequestException) => true,
            AggregateException all => all.InnerExceptions.Any(IsOutage),
            _ => error.InnerException is { } cause && IsOutage(cause),
        };

    private static void RefuseOutput(in OutputRecord record) =>
        throw new InvalidOperationException($"A source node wrote to {record.Topic} while a source table was being read. No output is allowed at that stage.");
}
