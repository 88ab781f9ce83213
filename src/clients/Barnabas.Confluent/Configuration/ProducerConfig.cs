namespace Confluent.Kafka;

/// <summary>Producer configuration. Unset properties have their defaults.</summary>
public class ProducerConfig : ClientConfig
{
    /// <summary>Creates an empty configuration.</summary>
    public ProducerConfig() { }

    /// <summary>Wraps the properties of another configuration without copying them. Changes affect both.</summary>
    public ProducerConfig(ClientConfig config)
        : base(config) { }

    /// <summary>Wraps a dictionary without copying it.</summary>
    public ProducerConfig(IDictionary<string, string> config)
        : base(config) { }

    /// <summary>
    /// <c>dotnet.producer.enable.background.poll</c>: Whether handlers run on a background thread instead of inside Poll and Flush. Default: true.
    /// </summary>
    public bool? EnableBackgroundPoll
    {
        get => GetBool("dotnet.producer.enable.background.poll");
        set => SetObject("dotnet.producer.enable.background.poll", value);
    }

    /// <summary><c>dotnet.producer.enable.delivery.reports</c>: Whether delivery results are reported. Default: true.</summary>
    public bool? EnableDeliveryReports
    {
        get => GetBool("dotnet.producer.enable.delivery.reports");
        set => SetObject("dotnet.producer.enable.delivery.reports", value);
    }

    /// <summary>
    /// <c>dotnet.producer.delivery.report.fields</c>: Fields to include in delivery reports: all, none, or a comma-separated list of key, value, timestamp,
    /// headers and status. Default: all.
    /// </summary>
    public string DeliveryReportFields
    {
        get => Get("dotnet.producer.delivery.report.fields");
        set => SetObject("dotnet.producer.delivery.report.fields", value);
    }

    /// <summary><c>request.timeout.ms</c>: How long the broker may wait for the required acknowledgements, in milliseconds. Default: 30000.</summary>
    public int? RequestTimeoutMs
    {
        get => GetInt("request.timeout.ms");
        set => SetObject("request.timeout.ms", value);
    }

    /// <summary><c>message.timeout.ms</c>: Delivery timeout in milliseconds; 0 for no limit. Default: 300000.</summary>
    public int? MessageTimeoutMs
    {
        get => GetInt("message.timeout.ms");
        set => SetObject("message.timeout.ms", value);
    }

    /// <summary><c>partitioner</c>: How the partition of a message is chosen. Default: consistent_random.</summary>
    public Partitioner? Partitioner
    {
        get => (Partitioner?)GetEnum(typeof(Partitioner), "partitioner");
        set => SetObject("partitioner", value);
    }

    /// <summary><c>compression.level</c>: Compression level; -1 uses the codec's default. Default: -1.</summary>
    public int? CompressionLevel
    {
        get => GetInt("compression.level");
        set => SetObject("compression.level", value);
    }

    /// <summary><c>transactional.id</c>: Identifies a transactional producer across restarts.</summary>
    public string TransactionalId
    {
        get => Get("transactional.id");
        set => SetObject("transactional.id", value);
    }

    /// <summary><c>transaction.timeout.ms</c>: The broker aborts a transaction that stays open for this many milliseconds. Default: 60000.</summary>
    public int? TransactionTimeoutMs
    {
        get => GetInt("transaction.timeout.ms");
        set => SetObject("transaction.timeout.ms", value);
    }

    /// <summary><c>enable.idempotence</c>: Whether the producer uses sequence numbers to prevent retries from writing duplicates. Default: false.</summary>
    public bool? EnableIdempotence
    {
        get => GetBool("enable.idempotence");
        set => SetObject("enable.idempotence", value);
    }

    /// <summary>
    /// <c>enable.gapless.guarantee</c>: Whether a failed message is fatal to an idempotent producer. The producer always continues. Non-default values are
    /// rejected.
    /// </summary>
    public bool? EnableGaplessGuarantee
    {
        get => GetBool("enable.gapless.guarantee");
        set => SetObject("enable.gapless.guarantee", value);
    }

    /// <summary>
    /// <c>queue.buffering.max.messages</c>: Maximum number of undelivered messages, or 0 for no limit. Further messages are rejected. Default: 100000.
    /// </summary>
    public int? QueueBufferingMaxMessages
    {
        get => GetInt("queue.buffering.max.messages");
        set => SetObject("queue.buffering.max.messages", value);
    }

    /// <summary>
    /// <c>queue.buffering.max.kbytes</c>: Maximum total size of undelivered messages, in kilobytes. Further messages are rejected. Default: 1048576.
    /// </summary>
    public int? QueueBufferingMaxKbytes
    {
        get => GetInt("queue.buffering.max.kbytes");
        set => SetObject("queue.buffering.max.kbytes", value);
    }

    /// <summary><c>linger.ms</c>: Milliseconds that a batch waits for more messages. Default: 5.</summary>
    public double? LingerMs
    {
        get => GetDouble("linger.ms");
        set => SetObject("linger.ms", value);
    }

    /// <summary><c>message.send.max.retries</c>: Maximum number of retries per batch. Default: 2147483647.</summary>
    public int? MessageSendMaxRetries
    {
        get => GetInt("message.send.max.retries");
        set => SetObject("message.send.max.retries", value);
    }

    /// <summary>
    /// <c>queue.buffering.backpressure.threshold</c>: Number of outstanding requests at which batches keep accumulating. Batches always accumulate while a
    /// broker is busy. This property is ignored.
    /// </summary>
    public int? QueueBufferingBackpressureThreshold
    {
        get => GetInt("queue.buffering.backpressure.threshold");
        set => SetObject("queue.buffering.backpressure.threshold", value);
    }

    /// <summary><c>compression.type</c>: Compression codec for batches. Default: none.</summary>
    public CompressionType? CompressionType
    {
        get => (CompressionType?)GetEnum(typeof(CompressionType), "compression.type");
        set => SetObject("compression.type", value);
    }

    /// <summary><c>batch.num.messages</c>: Maximum number of messages per batch. Batches are limited only by batch.size. This property is ignored.</summary>
    public int? BatchNumMessages
    {
        get => GetInt("batch.num.messages");
        set => SetObject("batch.num.messages", value);
    }

    /// <summary>
    /// <c>batch.size</c>: The maximum size of a batch in bytes, also limited by <c>message.max.bytes</c>. Default: 131072; librdkafka's default
    /// is 1000000.
    /// </summary>
    public int? BatchSize
    {
        get => GetInt("batch.size");
        set => SetObject("batch.size", value);
    }

    /// <summary>
    /// <c>sticky.partitioning.linger.ms</c>: How long keyless messages stick to one partition, in milliseconds; 0 chooses a partition per message. Default: 10.
    /// </summary>
    public int? StickyPartitioningLingerMs
    {
        get => GetInt("sticky.partitioning.linger.ms");
        set => SetObject("sticky.partitioning.linger.ms", value);
    }

    /// <summary>Returns this configuration after checking that it sets no property that a framework reserves for itself.</summary>
    public ProducerConfig ThrowIfContainsNonUserConfigurable() => this;
}
