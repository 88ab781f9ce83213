using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Consumer;
using Barnabas.Protocol.Records;

namespace Barnabas.Operations.DeadLetters;

/// <summary>A record of a dead letter topic, and the origin and error that its headers describe. Each member is null if its header is missing.</summary>
internal sealed record DeadLetter(ConsumeResult<byte[]?, byte[]?> Record)
{
    private const string BarnabasTopic = DeadLetterFormat.ErrorTopic;
    private const string ConnectTopic = "__connect.errors.topic";
    private const string ConnectTarget = "__connect.errors.target.topic";
    private const string ShareTopic = "__dlq.errors.topic";
    private const string SpringTopic = "kafka_dlt-original-topic";

    private static readonly string[] DroppedPrefixes = ["__connect.errors.", "__dlq.errors.", "kafka_dlt-"];

    public string? Topic { get; private init; }

    public int? Partition { get; private init; }

    public long? Offset { get; private init; }

    /// <summary>The group of the Barnabas handler that failed, or the share group.</summary>
    public string? Group { get; private init; }

    /// <summary>The name of the handler that failed, if its group has several for the topic.</summary>
    public string? Handler { get; private init; }

    /// <summary>The original timestamp, as text.</summary>
    public string? Timestamp { get; private init; }

    public string? Exception { get; private init; }

    public string? Message { get; private init; }

    /// <summary>Whether a broker wrote it for a share group. It then lacks the original headers, and by default also the key and value.</summary>
    public bool IsFromShareGroup { get; private init; }

    /// <summary>The ID of the original topic. Apache Kafka does not write it, nor the next two members.</summary>
    public string? TopicId { get; private init; }

    /// <summary>The leader epoch of the original record.</summary>
    public int? LeaderEpoch { get; private init; }

    /// <summary>Whether the copied record was committed.</summary>
    public bool? IsCommitted { get; private init; }

    /// <summary>Whether a share group's dead letter has the key and value of the original record.</summary>
    public bool HasCopy => Record.Key is not null || Record.Value is not null || IsCommitted is not null;

    /// <summary>The record whose key, value and headers are replayed.</summary>
    public ConsumeResult<byte[]?, byte[]?> Content { get; init; } = Record;

    /// <summary>The record's position in the dead letter topic, for messages.</summary>
    public string Position => $"{Record.TopicPartition} offset {Record.Offset}";

    /// <summary>The headers that the record had before it failed.</summary>
    public IEnumerable<RecordHeader> ApplicationHeaders =>
        Content.Headers.Where(static header =>
            !DeadLetterFormat.IsErrorHeader(header.Key)
            && !DeadLetterFormat.IsRetryHeader(header.Key)
            && header.Key != DeadLetterFormat.ReplayTarget
            && !DroppedPrefixes.Any(prefix => header.Key.StartsWith(prefix, StringComparison.Ordinal))
        );

    /// <summary>Returns a value that is equal for dead letters that one write satisfies, or null if it is not a share group's.</summary>
    /// <param name="destination">The topic that receives all records, or null for the original topic.</param>
    public UInt128? IdentityAt(string? destination)
    {
        if (this is not { IsFromShareGroup: true, Topic: not null, Partition: not null, Offset: not null })
            return null;
        // A write to the original topic reaches every group. One for each group would multiply a record that keeps failing.
        var group = (destination ?? Topic) == Topic ? null : Group;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(Encoding.UTF8.GetBytes($"{Topic} {TopicId} {Partition} {Offset} {LeaderEpoch} {group} "));
        // Without a topic ID, the content distinguishes a re-created topic.
        if (TopicId is null)
        {
            hash.AppendData(SHA256.HashData(Record.Key ?? []));
            hash.AppendData(Record.Value ?? []);
        }
        return BinaryPrimitives.ReadUInt128LittleEndian(hash.GetHashAndReset());
    }

    /// <summary>Reads the headers of Barnabas handlers, share groups, Kafka Connect or Spring for Apache Kafka. The latest kind wins.</summary>
    public static DeadLetter Parse(ConsumeResult<byte[]?, byte[]?> record)
    {
        var headers = record.Headers;
        return headers.LastOrDefault(static header => header.Key is BarnabasTopic or ShareTopic or ConnectTopic or ConnectTarget or SpringTopic).Key switch
        {
            BarnabasTopic => FromText("errors.", "exception", "message") with
            {
                Group = Last(DeadLetterFormat.ErrorGroup),
                Handler = Last(DeadLetterFormat.ErrorHandler),
                Timestamp = Last(DeadLetterFormat.ErrorTimestamp),
            },
            ShareTopic => FromText("__dlq.errors.", "exception", "message") with
            {
                Group = Last("__dlq.errors.group"),
                IsFromShareGroup = true,
                TopicId = Last(ShareDeadLetterHeaders.TopicId),
                LeaderEpoch = int.TryParse(Last(ShareDeadLetterHeaders.LeaderEpoch), NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
                    ? epoch
                    : null,
                IsCommitted = bool.TryParse(Last(ShareDeadLetterHeaders.Committed), out var isCommitted) ? isCommitted : null,
            },
            ConnectTopic => FromText("__connect.errors.", "exception.class.name", "exception.message"),
            // A source's record was in no topic, so it has a reason but no origin.
            ConnectTarget => new(record) { Exception = Last("__connect.errors.exception.class.name"), Message = Last("__connect.errors.exception.message") },
            // Spring appends the origin headers at each failure, and writes numbers in binary.
            SpringTopic => new(record)
            {
                Topic = TextOf(First(SpringTopic)),
                Partition = First("kafka_dlt-original-partition") is { Length: 4 } partition ? BinaryPrimitives.ReadInt32BigEndian(partition.Span) : null,
                Offset = First("kafka_dlt-original-offset") is { Length: 8 } offset ? BinaryPrimitives.ReadInt64BigEndian(offset.Span) : null,
                Exception = Last("kafka_dlt-exception-cause-fqcn") ?? Last("kafka_dlt-exception-fqcn"),
                Message = Last("kafka_dlt-exception-message"),
            },
            _ => new(record),
        };

        DeadLetter FromText(string prefix, string exception, string message) =>
            new(record)
            {
                Topic = Last(prefix + "topic"),
                Partition = int.TryParse(Last(prefix + "partition"), NumberStyles.None, CultureInfo.InvariantCulture, out var partition) ? partition : null,
                Offset = long.TryParse(Last(prefix + "offset"), NumberStyles.None, CultureInfo.InvariantCulture, out var offset) ? offset : null,
                Exception = Last(prefix + exception),
                Message = Last(prefix + message),
            };

        ReadOnlyMemory<byte>? First(string name) => headers.FirstOrDefault(header => header.Key == name).Value;

        string? Last(string name) => TextOf(headers.LastOrDefault(header => header.Key == name).Value);
    }

    private static string? TextOf(ReadOnlyMemory<byte>? value) => value is { Length: > 0 } bytes ? Encoding.UTF8.GetString(bytes.Span) : null;
}
