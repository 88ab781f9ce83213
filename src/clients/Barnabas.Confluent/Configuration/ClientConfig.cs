namespace Confluent.Kafka;

/// <summary>Configuration common to all clients. Unset properties have their defaults.</summary>
public partial class ClientConfig : Config
{
    /// <summary>Creates an empty configuration.</summary>
    public ClientConfig() { }

    /// <summary>Wraps the properties of another configuration without copying them. Changes affect both.</summary>
    public ClientConfig(ClientConfig config)
        : base(config) { }

    /// <summary>Wraps a dictionary without copying it.</summary>
    public ClientConfig(IDictionary<string, string> config)
        : base(config) { }

    /// <summary><c>acks</c>: Number of replicas that must acknowledge a batch: 0, 1, or -1 for all in-sync replicas. Default: -1.</summary>
    public Acks? Acks
    {
        get => (Acks?)GetEnum(typeof(Acks), "acks");
        set => SetObject("acks", value);
    }

    /// <summary><c>client.id</c>: Name of the client in requests, logs and quotas. Default: rdkafka.</summary>
    public string ClientId
    {
        get => Get("client.id");
        set => SetObject("client.id", value);
    }

    /// <summary><c>bootstrap.servers</c>: Comma-separated list of initial brokers, as host:port.</summary>
    public string BootstrapServers
    {
        get => Get("bootstrap.servers");
        set => SetObject("bootstrap.servers", value);
    }

    /// <summary><c>message.max.bytes</c>: Maximum size of a produce request, and therefore of a message, in bytes. Default: 1000000.</summary>
    public int? MessageMaxBytes
    {
        get => GetInt("message.max.bytes");
        set => SetObject("message.max.bytes", value);
    }

    /// <summary>
    /// <c>message.copy.max.bytes</c>: Maximum size of messages to copy into the producer queue. Messages are always serialized into batches. This property is
    /// ignored.
    /// </summary>
    public int? MessageCopyMaxBytes
    {
        get => GetInt("message.copy.max.bytes");
        set => SetObject("message.copy.max.bytes", value);
    }

    /// <summary><c>receive.message.max.bytes</c>: Maximum response size in bytes. The client uses a built-in limit. This property is ignored.</summary>
    public int? ReceiveMessageMaxBytes
    {
        get => GetInt("receive.message.max.bytes");
        set => SetObject("receive.message.max.bytes", value);
    }

    /// <summary><c>max.in.flight</c>: Maximum number of in-flight requests per connection; at most 5 for an idempotent producer. Default: 1000000.</summary>
    public int? MaxInFlight
    {
        get => GetInt("max.in.flight");
        set => SetObject("max.in.flight", value);
    }

    /// <summary><c>metadata.recovery.strategy</c>: Whether the client rebootstraps when no known broker is reachable. Default: rebootstrap.</summary>
    public MetadataRecoveryStrategy? MetadataRecoveryStrategy
    {
        get => (MetadataRecoveryStrategy?)GetEnum(typeof(MetadataRecoveryStrategy), "metadata.recovery.strategy");
        set => SetObject("metadata.recovery.strategy", value);
    }

    /// <summary>
    /// <c>metadata.recovery.rebootstrap.trigger.ms</c>: The client rebootstraps if it receives no metadata for this many milliseconds. Default: 300000.
    /// </summary>
    public int? MetadataRecoveryRebootstrapTriggerMs
    {
        get => GetInt("metadata.recovery.rebootstrap.trigger.ms");
        set => SetObject("metadata.recovery.rebootstrap.trigger.ms", value);
    }

    /// <summary><c>topic.metadata.refresh.interval.ms</c>: Interval between periodic metadata refreshes, in milliseconds. Default: 300000.</summary>
    public int? TopicMetadataRefreshIntervalMs
    {
        get => GetInt("topic.metadata.refresh.interval.ms");
        set => SetObject("topic.metadata.refresh.interval.ms", value);
    }

    /// <summary><c>metadata.max.age.ms</c>: If set, metadata is refreshed at least this often, in milliseconds.</summary>
    public int? MetadataMaxAgeMs
    {
        get => GetInt("metadata.max.age.ms");
        set => SetObject("metadata.max.age.ms", value);
    }

    /// <summary>
    /// <c>topic.metadata.refresh.fast.interval.ms</c>: Metadata refresh interval while a topic has no leader. The client uses exponential backoff instead. This
    /// property is ignored.
    /// </summary>
    public int? TopicMetadataRefreshFastIntervalMs
    {
        get => GetInt("topic.metadata.refresh.fast.interval.ms");
        set => SetObject("topic.metadata.refresh.fast.interval.ms", value);
    }

    /// <summary><c>topic.metadata.refresh.sparse</c>: Whether to request metadata only for topics in use. Always enabled. This property is ignored.</summary>
    public bool? TopicMetadataRefreshSparse
    {
        get => GetBool("topic.metadata.refresh.sparse");
        set => SetObject("topic.metadata.refresh.sparse", value);
    }

    /// <summary>
    /// <c>topic.metadata.propagation.max.ms</c>: Time to wait for a new topic's metadata to propagate, in milliseconds. After that, messages to an unknown
    /// topic fail. Default: 30000.
    /// </summary>
    public int? TopicMetadataPropagationMaxMs
    {
        get => GetInt("topic.metadata.propagation.max.ms");
        set => SetObject("topic.metadata.propagation.max.ms", value);
    }

    /// <summary><c>topic.blacklist</c>: Topics to ignore. Exclude them from the subscription instead. Non-default values are rejected.</summary>
    public string TopicBlacklist
    {
        get => Get("topic.blacklist");
        set => SetObject("topic.blacklist", value);
    }

    /// <summary><c>debug</c>: Any value enables all debug messages.</summary>
    public string Debug
    {
        get => Get("debug");
        set => SetObject("debug", value);
    }

    /// <summary><c>socket.timeout.ms</c>: Request timeout in milliseconds. Default: 60000.</summary>
    public int? SocketTimeoutMs
    {
        get => GetInt("socket.timeout.ms");
        set => SetObject("socket.timeout.ms", value);
    }

    /// <summary><c>socket.send.buffer.bytes</c>: Socket send buffer size in bytes; 0 uses the OS default. Default: 0.</summary>
    public int? SocketSendBufferBytes
    {
        get => GetInt("socket.send.buffer.bytes");
        set => SetObject("socket.send.buffer.bytes", value);
    }

    /// <summary><c>socket.receive.buffer.bytes</c>: Socket receive buffer size in bytes; 0 uses the OS default. Default: 0.</summary>
    public int? SocketReceiveBufferBytes
    {
        get => GetInt("socket.receive.buffer.bytes");
        set => SetObject("socket.receive.buffer.bytes", value);
    }

    /// <summary><c>socket.keepalive.enable</c>: Enables TCP keep-alive. It is always enabled, so false is ignored.</summary>
    public bool? SocketKeepaliveEnable
    {
        get => GetBool("socket.keepalive.enable");
        set => SetObject("socket.keepalive.enable", value);
    }

    /// <summary><c>socket.nagle.disable</c>: Disables Nagle's algorithm. It is always disabled. This property is ignored.</summary>
    public bool? SocketNagleDisable
    {
        get => GetBool("socket.nagle.disable");
        set => SetObject("socket.nagle.disable", value);
    }

    /// <summary>
    /// <c>socket.max.fails</c>: Number of failed requests before disconnecting. The client disconnects after the first. This property is ignored.
    /// </summary>
    public int? SocketMaxFails
    {
        get => GetInt("socket.max.fails");
        set => SetObject("socket.max.fails", value);
    }

    /// <summary>
    /// <c>broker.address.ttl</c>: How long to cache resolved broker addresses. Host names are resolved for each connection. This property is ignored.
    /// </summary>
    public int? BrokerAddressTtl
    {
        get => GetInt("broker.address.ttl");
        set => SetObject("broker.address.ttl", value);
    }

    /// <summary><c>broker.address.family</c>: Allowed IP address families. Default: any.</summary>
    public BrokerAddressFamily? BrokerAddressFamily
    {
        get => (BrokerAddressFamily?)GetEnum(typeof(BrokerAddressFamily), "broker.address.family");
        set => SetObject("broker.address.family", value);
    }

    /// <summary><c>socket.connection.setup.timeout.ms</c>: Connection setup timeout in milliseconds, including authentication. Default: 30000.</summary>
    public int? SocketConnectionSetupTimeoutMs
    {
        get => GetInt("socket.connection.setup.timeout.ms");
        set => SetObject("socket.connection.setup.timeout.ms", value);
    }

    /// <summary>
    /// <c>connections.max.idle.ms</c>: Idle connections are closed after this many milliseconds; 0 disables the client-side limit. Default: 0, or 230000
    /// for Azure host names.
    /// </summary>
    public int? ConnectionsMaxIdleMs
    {
        get => GetInt("connections.max.idle.ms");
        set => SetObject("connections.max.idle.ms", value);
    }

    /// <summary><c>reconnect.backoff.ms</c>: Initial reconnect backoff in milliseconds. Doubles with each failure. Default: 100.</summary>
    public int? ReconnectBackoffMs
    {
        get => GetInt("reconnect.backoff.ms");
        set => SetObject("reconnect.backoff.ms", value);
    }

    /// <summary><c>reconnect.backoff.max.ms</c>: Maximum reconnect backoff in milliseconds. Default: 10000.</summary>
    public int? ReconnectBackoffMaxMs
    {
        get => GetInt("reconnect.backoff.max.ms");
        set => SetObject("reconnect.backoff.max.ms", value);
    }

    /// <summary><c>statistics.interval.ms</c>: Milliseconds between calls of the statistics handler; 0 for none. Default: 0.</summary>
    public int? StatisticsIntervalMs
    {
        get => GetInt("statistics.interval.ms");
        set => SetObject("statistics.interval.ms", value);
    }

    /// <summary><c>log.queue</c>: Whether to queue log messages until a poll. The log handler is always called immediately. This property is ignored.</summary>
    public bool? LogQueue
    {
        get => GetBool("log.queue");
        set => SetObject("log.queue", value);
    }

    /// <summary>
    /// <c>log.thread.name</c>: Whether to include thread names in log messages. The client has no dedicated threads to name. This property is ignored.
    /// </summary>
    public bool? LogThreadName
    {
        get => GetBool("log.thread.name");
        set => SetObject("log.thread.name", value);
    }

    /// <summary>
    /// <c>enable.random.seed</c>: Whether to seed the system random number generator. The client uses a separate generator. This property is ignored.
    /// </summary>
    public bool? EnableRandomSeed
    {
        get => GetBool("enable.random.seed");
        set => SetObject("enable.random.seed", value);
    }

    /// <summary><c>log.connection.close</c>: Whether to log disconnects. Relevant disconnects are always logged. This property is ignored.</summary>
    public bool? LogConnectionClose
    {
        get => GetBool("log.connection.close");
        set => SetObject("log.connection.close", value);
    }

    /// <summary>
    /// <c>internal.termination.signal</c>: Signal that terminates librdkafka's threads. This client does not use librdkafka. This property is ignored.
    /// </summary>
    public int? InternalTerminationSignal
    {
        get => GetInt("internal.termination.signal");
        set => SetObject("internal.termination.signal", value);
    }

    /// <summary><c>api.version.request</c>: Whether to request the broker's API versions. They are always requested. This property is ignored.</summary>
    public bool? ApiVersionRequest
    {
        get => GetBool("api.version.request");
        set => SetObject("api.version.request", value);
    }

    /// <summary><c>api.version.request.timeout.ms</c>: ApiVersions request timeout in milliseconds. Default: 10000.</summary>
    public int? ApiVersionRequestTimeoutMs
    {
        get => GetInt("api.version.request.timeout.ms");
        set => SetObject("api.version.request.timeout.ms", value);
    }

    /// <summary><c>api.version.fallback.ms</c>: For brokers before 0.10, which are not supported. This property is ignored.</summary>
    public int? ApiVersionFallbackMs
    {
        get => GetInt("api.version.fallback.ms");
        set => SetObject("api.version.fallback.ms", value);
    }

    /// <summary><c>broker.version.fallback</c>: For brokers before 0.10, which are not supported. This property is ignored.</summary>
    public string BrokerVersionFallback
    {
        get => Get("broker.version.fallback");
        set => SetObject("broker.version.fallback", value);
    }

    /// <summary>
    /// <c>allow.auto.create.topics</c>: Whether using a missing topic may create it, if the broker allows that. If unset, producers and admin clients use true.
    /// Default: false.
    /// </summary>
    public bool? AllowAutoCreateTopics
    {
        get => GetBool("allow.auto.create.topics");
        set => SetObject("allow.auto.create.topics", value);
    }

    /// <summary>
    /// <c>plugin.library.paths</c>: Native librdkafka plugins. This client is fully managed and cannot load them. Non-default values are rejected.
    /// </summary>
    public string PluginLibraryPaths
    {
        get => Get("plugin.library.paths");
        set => SetObject("plugin.library.paths", value);
    }

    /// <summary><c>client.rack</c>: Rack of the client, used to fetch from a follower in the same rack.</summary>
    public string ClientRack
    {
        get => Get("client.rack");
        set => SetObject("client.rack", value);
    }

    /// <summary><c>retry.backoff.ms</c>: Initial retry backoff in milliseconds. Doubles with each failure. Default: 100.</summary>
    public int? RetryBackoffMs
    {
        get => GetInt("retry.backoff.ms");
        set => SetObject("retry.backoff.ms", value);
    }

    /// <summary><c>retry.backoff.max.ms</c>: Maximum retry backoff in milliseconds. Default: 1000.</summary>
    public int? RetryBackoffMaxMs
    {
        get => GetInt("retry.backoff.max.ms");
        set => SetObject("retry.backoff.max.ms", value);
    }

    /// <summary><c>client.dns.lookup</c>: DNS lookup mode. The client always tries all resolved addresses. This property is ignored.</summary>
    public ClientDnsLookup? ClientDnsLookup
    {
        get => (ClientDnsLookup?)GetEnum(typeof(ClientDnsLookup), "client.dns.lookup");
        set => SetObject("client.dns.lookup", value);
    }

    /// <summary>
    /// <c>enable.metrics.push</c>: Whether to push client metrics to the cluster. The client does not push metrics. This property is ignored.
    /// </summary>
    public bool? EnableMetricsPush
    {
        get => GetBool("enable.metrics.push");
        set => SetObject("enable.metrics.push", value);
    }
}
