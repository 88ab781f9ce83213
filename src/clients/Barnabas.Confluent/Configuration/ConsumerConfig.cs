namespace Confluent.Kafka;

/// <summary>Consumer configuration. Unset properties have their defaults.</summary>
public class ConsumerConfig : ClientConfig
{
    /// <summary>Creates an empty configuration.</summary>
    public ConsumerConfig() { }

    /// <summary>Wraps the properties of another configuration without copying them. Changes affect both.</summary>
    public ConsumerConfig(ClientConfig config)
        : base(config) { }

    /// <summary>Wraps a dictionary without copying it.</summary>
    public ConsumerConfig(IDictionary<string, string> config)
        : base(config) { }

    /// <summary>
    /// <c>dotnet.consumer.consume.result.fields</c>: Message fields that Consume returns: all, none, or a comma-separated list of headers, timestamp and topic.
    /// Default: all.
    /// </summary>
    public string ConsumeResultFields
    {
        set => SetObject("dotnet.consumer.consume.result.fields", value);
    }

    /// <summary><c>auto.offset.reset</c>: Where to start if there is no committed offset or it is out of range. Default: largest.</summary>
    public AutoOffsetReset? AutoOffsetReset
    {
        get => (AutoOffsetReset?)GetEnum(typeof(AutoOffsetReset), "auto.offset.reset");
        set => SetObject("auto.offset.reset", value);
    }

    /// <summary><c>group.id</c>: Name of the consumer's group.</summary>
    public string GroupId
    {
        get => Get("group.id");
        set => SetObject("group.id", value);
    }

    /// <summary><c>group.instance.id</c>: Enables static membership, so that a restart within the session timeout does not cause a rebalance.</summary>
    public string GroupInstanceId
    {
        get => Get("group.instance.id");
        set => SetObject("group.instance.id", value);
    }

    /// <summary><c>partition.assignment.strategy</c>: Partition assignor names, in order of preference. Default: range,roundrobin.</summary>
    public PartitionAssignmentStrategy? PartitionAssignmentStrategy
    {
        get => (PartitionAssignmentStrategy?)GetEnum(typeof(PartitionAssignmentStrategy), "partition.assignment.strategy");
        set => SetObject("partition.assignment.strategy", value);
    }

    /// <summary><c>session.timeout.ms</c>: A member that sends no heartbeat for this many milliseconds is removed from the group. Default: 45000.</summary>
    public int? SessionTimeoutMs
    {
        get => GetInt("session.timeout.ms");
        set => SetObject("session.timeout.ms", value);
    }

    /// <summary><c>heartbeat.interval.ms</c>: Milliseconds between heartbeats. Default: 3000.</summary>
    public int? HeartbeatIntervalMs
    {
        get => GetInt("heartbeat.interval.ms");
        set => SetObject("heartbeat.interval.ms", value);
    }

    /// <summary><c>group.protocol.type</c>: Group protocol type. Only "consumer" is supported. Non-default values are rejected.</summary>
    public string GroupProtocolType
    {
        get => Get("group.protocol.type");
        set => SetObject("group.protocol.type", value);
    }

    /// <summary><c>group.protocol</c>: Rebalance protocol: classic, or consumer (KIP-848). Default: classic.</summary>
    public GroupProtocol? GroupProtocol
    {
        get => (GroupProtocol?)GetEnum(typeof(GroupProtocol), "group.protocol");
        set => SetObject("group.protocol", value);
    }

    /// <summary><c>group.remote.assignor</c>: Server-side assignor for the KIP-848 protocol.</summary>
    public string GroupRemoteAssignor
    {
        get => Get("group.remote.assignor");
        set => SetObject("group.remote.assignor", value);
    }

    /// <summary>
    /// <c>coordinator.query.interval.ms</c>: Coordinator lookup interval. The client rediscovers the coordinator when it moves. This property is ignored.
    /// </summary>
    public int? CoordinatorQueryIntervalMs
    {
        get => GetInt("coordinator.query.interval.ms");
        set => SetObject("coordinator.query.interval.ms", value);
    }

    /// <summary>
    /// <c>max.poll.interval.ms</c>: Maximum time between Consume calls, in milliseconds. If it is exceeded, the member leaves the group. Default: 300000.
    /// </summary>
    public int? MaxPollIntervalMs
    {
        get => GetInt("max.poll.interval.ms");
        set => SetObject("max.poll.interval.ms", value);
    }

    /// <summary><c>enable.auto.commit</c>: Whether stored offsets are committed automatically. Default: true.</summary>
    public bool? EnableAutoCommit
    {
        get => GetBool("enable.auto.commit");
        set => SetObject("enable.auto.commit", value);
    }

    /// <summary><c>auto.commit.interval.ms</c>: Milliseconds between automatic commits. Default: 5000.</summary>
    public int? AutoCommitIntervalMs
    {
        get => GetInt("auto.commit.interval.ms");
        set => SetObject("auto.commit.interval.ms", value);
    }

    /// <summary>
    /// <c>enable.auto.offset.store</c>: Whether Consume stores the offset after the message it returns, for the next commit. Default: true.
    /// </summary>
    public bool? EnableAutoOffsetStore
    {
        get => GetBool("enable.auto.offset.store");
        set => SetObject("enable.auto.offset.store", value);
    }

    /// <summary>
    /// <c>queued.min.messages</c>: Number of messages to prefetch. Prefetching is limited by queued.max.messages.kbytes instead. This property is ignored.
    /// </summary>
    public int? QueuedMinMessages
    {
        get => GetInt("queued.min.messages");
        set => SetObject("queued.min.messages", value);
    }

    /// <summary><c>queued.max.messages.kbytes</c>: Maximum size of prefetched messages, in kilobytes. Default: 65536.</summary>
    public int? QueuedMaxMessagesKbytes
    {
        get => GetInt("queued.max.messages.kbytes");
        set => SetObject("queued.max.messages.kbytes", value);
    }

    /// <summary><c>fetch.wait.max.ms</c>: Milliseconds that a broker may wait for fetch.min.bytes. Default: 500.</summary>
    public int? FetchWaitMaxMs
    {
        get => GetInt("fetch.wait.max.ms");
        set => SetObject("fetch.wait.max.ms", value);
    }

    /// <summary>
    /// <c>fetch.queue.backoff.ms</c>: Fetch backoff when the prefetch buffer is full. Fetching resumes as soon as there is space. This property is ignored.
    /// </summary>
    public int? FetchQueueBackoffMs
    {
        get => GetInt("fetch.queue.backoff.ms");
        set => SetObject("fetch.queue.backoff.ms", value);
    }

    /// <summary><c>max.partition.fetch.bytes</c>: Maximum bytes per partition in a fetch. A larger batch is still returned in full. Default: 1048576.</summary>
    public int? MaxPartitionFetchBytes
    {
        get => GetInt("max.partition.fetch.bytes");
        set => SetObject("max.partition.fetch.bytes", value);
    }

    /// <summary><c>fetch.max.bytes</c>: Maximum bytes in a fetch response. Default: 52428800.</summary>
    public int? FetchMaxBytes
    {
        get => GetInt("fetch.max.bytes");
        set => SetObject("fetch.max.bytes", value);
    }

    /// <summary><c>fetch.min.bytes</c>: Minimum bytes that a fetch waits for. Default: 1.</summary>
    public int? FetchMinBytes
    {
        get => GetInt("fetch.min.bytes");
        set => SetObject("fetch.min.bytes", value);
    }

    /// <summary><c>fetch.error.backoff.ms</c>: Backoff after a failed fetch. See retry.backoff.ms instead. This property is ignored.</summary>
    public int? FetchErrorBackoffMs
    {
        get => GetInt("fetch.error.backoff.ms");
        set => SetObject("fetch.error.backoff.ms", value);
    }

    /// <summary><c>isolation.level</c>: Whether transactional messages are returned only if they are committed. Default: read_committed.</summary>
    public IsolationLevel? IsolationLevel
    {
        get => (IsolationLevel?)GetEnum(typeof(IsolationLevel), "isolation.level");
        set => SetObject("isolation.level", value);
    }

    /// <summary><c>enable.partition.eof</c>: Whether Consume reports reaching the end of a partition. Default: false.</summary>
    public bool? EnablePartitionEof
    {
        get => GetBool("enable.partition.eof");
        set => SetObject("enable.partition.eof", value);
    }

    /// <summary><c>check.crcs</c>: Whether checksums of batches are verified. Default: false.</summary>
    public bool? CheckCrcs
    {
        get => GetBool("check.crcs");
        set => SetObject("check.crcs", value);
    }

    /// <summary><c>max.poll.records</c>: For share consumers. This property is ignored.</summary>
    public int? MaxPollRecords
    {
        get => GetInt("max.poll.records");
        set => SetObject("max.poll.records", value);
    }

    /// <summary><c>share.acknowledgement.mode</c>: For share consumers. This property is ignored.</summary>
    public string ShareAcknowledgementMode
    {
        get => Get("share.acknowledgement.mode");
        set => SetObject("share.acknowledgement.mode", value);
    }

    /// <summary>Returns this configuration after checking that it sets no property that a framework reserves for itself.</summary>
    /// <exception cref="ArgumentException">A reserved property is set.</exception>
    public ConsumerConfig ThrowIfContainsNonUserConfigurable()
    {
        ThrowIfSet("enable.partition.eof", "partition.assignment.strategy", "enable.auto.commit", "enable.auto.offset.store");
        return this;
    }

    private void ThrowIfSet(params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (properties.ContainsKey(name))
                throw new ArgumentException($"Property '{name}' is not user-configurable.");
        }
    }
}
