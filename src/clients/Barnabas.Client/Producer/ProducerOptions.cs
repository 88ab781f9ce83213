using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Options;
using Barnabas.Configuration;
using Barnabas.Protocol.Compression;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Producer;

/// <summary>Options for a producer. The defaults match Kafka's, and each member documents the corresponding Kafka property.</summary>
public sealed record ProducerOptions : ClientOptions
{
    private const string SectionName = "Producer";
    private const int MaxInFlightForIdempotence = 5;

    /// <summary>Options with Kafka's defaults.</summary>
    public ProducerOptions() { }

    [SetsRequiredMembers]
    private ProducerOptions(ConfigValues values)
        : base(values)
    {
        TransactionalId = values.GetString("transactional.id");
        TransactionTimeout = values.GetMilliseconds("transaction.timeout.ms");
        Acks = values.GetString("acks") switch
        {
            "0" => Acks.None,
            "1" => Acks.Leader,
            _ => Acks.All,
        };
        BatchSizeBytes = values.GetInt("batch.size");
        BufferMemoryBytes = values.GetLong("buffer.memory");
        Linger = values.GetMilliseconds("linger.ms");
        MaxBlock = values.GetMilliseconds("max.block.ms");
        MaxInFlightRequests = values.GetInt("max.in.flight.requests.per.connection");
        MaxRequestSizeBytes = values.GetInt("max.request.size");
        DeliveryTimeout = values.GetMilliseconds("delivery.timeout.ms");
        Retries = values.GetInt("retries");
        if (values.IsSet("enable.idempotence"))
            EnableIdempotence = values.GetBoolean("enable.idempotence");
        Compression = CompressionTypes.Parse(values.GetString("compression.type")!);
        CompressionLevel = Compression switch
        {
            CompressionType.Gzip => values.GetInt("compression.gzip.level"),
            CompressionType.Lz4 => values.GetInt("compression.lz4.level"),
            CompressionType.Zstd => values.GetInt("compression.zstd.level"),
            _ => null,
        };
        IgnoreKeys = values.GetBoolean("partitioner.ignore.keys");
        AdaptivePartitioning = values.GetBoolean("partitioner.adaptive.partitioning.enable");
        Partitioner = Partitioners.Parse(values.GetString("partitioner.class"));
        MetadataMaxIdle = values.GetMilliseconds("metadata.max.idle.ms");
        if (!values.IsSet("delivery.timeout.ms") && DeliveryTimeout < Linger + RequestTimeout)
            DeliveryTimeout = Linger + RequestTimeout;
        UnusedNames = values.UnusedNames;
    }

    /// <summary><c>acks</c>.</summary>
    public Acks Acks { get; init; } = Acks.All;

    /// <summary><c>batch.size</c>: a batch is sent at once when it has about this many bytes.</summary>
    public int BatchSizeBytes { get; init; } = 16384;

    /// <summary><c>buffer.memory</c>: the maximum total size of undelivered records. Sends wait when it is exhausted.</summary>
    public long BufferMemoryBytes { get; init; } = 32L * 1024 * 1024;

    /// <summary><c>linger.ms</c>: how long a batch waits for more records.</summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary><c>max.block.ms</c>: how long producing waits for metadata and memory.</summary>
    public TimeSpan MaxBlock { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary><c>max.in.flight.requests.per.connection</c>.</summary>
    public int MaxInFlightRequests { get; init; } = MaxInFlightForIdempotence;

    /// <summary><c>max.request.size</c>: the maximum size of a request, and of a record before compression.</summary>
    public int MaxRequestSizeBytes { get; init; } = 1024 * 1024;

    /// <summary><c>delivery.timeout.ms</c>: a record that is not delivered within this time fails.</summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary><c>retries</c>: the maximum number of retries per batch.</summary>
    public int Retries { get; init; } = int.MaxValue;

    /// <summary><c>enable.idempotence</c>: prevents retries from duplicating or reordering records. If null, enabled unless other options conflict.</summary>
    public bool? EnableIdempotence { get; init; }

    /// <summary><c>transactional.id</c>: identifies a transactional producer across restarts. Null disables transactions.</summary>
    public string? TransactionalId { get; init; }

    /// <summary><c>transaction.timeout.ms</c>: the coordinator aborts a transaction that stays open for this long.</summary>
    public TimeSpan TransactionTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary><c>compression.type</c>.</summary>
    public CompressionType Compression { get; init; } = CompressionType.None;

    /// <summary><c>compression.gzip.level</c>, <c>compression.lz4.level</c> or <c>compression.zstd.level</c>; null for the codec's default.</summary>
    public int? CompressionLevel { get; init; }

    /// <summary><c>partitioner.class</c>: a custom partitioner, or null for Kafka's default (murmur2 for keyed records, sticky for others).</summary>
    public IPartitioner? Partitioner { get; init; }

    /// <summary><c>partitioner.ignore.keys</c>: whether keyed records are partitioned as if they had no key.</summary>
    public bool IgnoreKeys { get; init; }

    /// <summary><c>partitioner.adaptive.partitioning.enable</c>: partitions with shorter queues are chosen more often (KIP-794).</summary>
    public bool AdaptivePartitioning { get; init; } = true;

    /// <summary><c>metadata.max.idle.ms</c>: the metadata of a topic that is idle for this long is evicted.</summary>
    public TimeSpan MetadataMaxIdle { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long disposal waits for undelivered records.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The effective idempotence setting, derived from all options.</summary>
    public bool IsIdempotent =>
        EnableIdempotence ?? (TransactionalId is not null || (Acks == Acks.All && Retries > 0 && MaxInFlightRequests <= MaxInFlightForIdempotence));

    /// <summary>
    /// Reads a section of .NET configuration, such as <c>"Kafka": { "BootstrapServers": "localhost:9092" }</c> in <c>appsettings.json</c>. Keys are the names
    /// of these options or Kafka's property names, in any case. Lists are arrays or comma-separated; durations are <c>00:00:05</c> or milliseconds. A
    /// subsection <c>Producer</c> applies only to this kind of client. Does not use reflection.
    /// </summary>
    /// <exception cref="ConfigException">A name is unknown, or a value is invalid.</exception>
    public static ProducerOptions Read(IConfiguration section)
    {
        var settings = SectionReader.Read(section, SectionName, ConfigDefinitions.Producer, optionKeys: OwnKeys);
        var (closeTimeout, level) = ((long?)settings.Take(OptionKeys.CloseTimeout), (int?)settings.Take(OptionKeys.CompressionLevel));
        var options = Parse(settings);
        if (closeTimeout is { } milliseconds)
            options = options with { CloseTimeout = ConfigValues.ToDuration(milliseconds) };
        if (level is not null)
            options = options with { CompressionLevel = level };
        options.Validate();
        return options;
    }

    /// <summary>Whether a batch with invalid records is split and retried, so that only those fail. By default the whole batch fails, as in Java.</summary>
    internal bool IsolatesInvalidRecords { get; init; }

    /// <summary>The task's share of the memory budget, which lowers <see cref="BufferMemoryBytes"/>.</summary>
    internal Memory.MemoryShare? Share { get; init; }

    /// <summary>Whether a small <see cref="Share"/> also lowers <see cref="BatchSizeBytes"/>, and a backlog raises it.</summary>
    internal bool ScalesBatchSize { get; init; }

    /// <summary>Whether queued records fail when their partition is deleted. By default they wait for the delivery timeout, as in Java.</summary>
    internal bool FailsDeletedPartitions { get; init; }

    /// <summary>
    /// Whether each partition has at most one batch in flight. Its results are then reported in order even after a retry, while the requests for different
    /// partitions still overlap.
    /// </summary>
    internal bool SendsOneBatchPerPartition { get; init; }

    /// <summary>Whether one record may exceed <c>max.request.size</c> and <c>buffer.memory</c>, so that only the broker limits its size.</summary>
    internal bool AcceptsAnyRecordSize { get; init; }

    /// <summary>Whether a forwarded batch keeps its codec, and <see cref="Producer{TKey, TValue}.UseCompression"/> takes effect.</summary>
    internal bool KeepsCompression { get; init; }

    /// <summary>Whether metadata requests let the broker create missing topics, as those of Java's producer always do.</summary>
    internal bool AllowAutoCreateTopics { get; init; } = true;

    /// <summary>Reads Kafka's configuration names; unknown ones are kept in <see cref="ClientOptions.UnknownNames"/>.</summary>
    /// <exception cref="ConfigException">A value is invalid. The message matches Kafka's.</exception>
    public static ProducerOptions Parse(IReadOnlyDictionary<string, string> properties)
    {
        var options = new ConfigValues(ConfigDefinitions.Producer, properties).Read(values => new ProducerOptions(values));
        options.Validate();
        return options;
    }

    internal void Validate()
    {
        if (DeliveryTimeout < Linger + RequestTimeout)
            throw new ConfigException("delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms");
        if (CompressionLevel is { } level && !CompressionTypes.IsValidLevel(Compression, level))
            throw new ConfigException($"compression.{CompressionTypes.Name(Compression)}.level", level, "The codec does not support this level");
        if (TransactionalId is not null && EnableIdempotence is false)
            throw new ConfigException("Cannot set a transactional.id without also enabling idempotence.");
        if (EnableIdempotence is not true && TransactionalId is null)
            return;
        if (Retries == 0)
            throw new ConfigException("Must set retries to non-zero when using the idempotent producer.");
        if (Acks != Acks.All)
            throw new ConfigException("Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee idempotence.");
        if (MaxInFlightRequests > MaxInFlightForIdempotence)
            throw new ConfigException("Must set max.in.flight.requests.per.connection to at most 5 to use the idempotent producer.");
    }

    /// <summary>The options without passwords and without values that config providers supplied.</summary>
    public override string ToString() => ToRedactedString(nameof(ProducerOptions));

    private static ConfigKey[] OwnKeys => [OptionKeys.CloseTimeout, OptionKeys.CompressionLevel];
}
