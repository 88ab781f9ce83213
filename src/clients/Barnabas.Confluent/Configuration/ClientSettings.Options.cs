#nullable enable
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Options;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Compression;

namespace Confluent.Kafka;

// Maps librdkafka properties to Barnabas client options.
internal sealed partial class ClientSettings
{
    private const int MaxInFlightForIdempotence = 5;

    /// <summary>The value of <c>allow.auto.create.topics</c>, which defaults to true for producers and admin clients, as in librdkafka.</summary>
    public bool AllowsTopicCreation => IsSet("allow.auto.create.topics") ? Is("allow.auto.create.topics") : Kind == "producer";

    /// <exception cref="InvalidOperationException">Properties contradict each other.</exception>
    public ProducerOptions ProducerOptions()
    {
        var isIdempotent = Is("enable.idempotence") || this["transactional.id"] is not null;
        var acks = this["request.required.acks"] switch
        {
            "0" => Barnabas.Client.Producer.Acks.None,
            "1" => Barnabas.Client.Producer.Acks.Leader,
            _ => Barnabas.Client.Producer.Acks.All,
        };
        if (int.TryParse(this["request.required.acks"], CultureInfo.InvariantCulture, out var replicas) && replicas > 1)
            Warnings.Add($"Brokers do not support `acks={replicas}`: using `acks=all`");
        if (isIdempotent && acks != Barnabas.Client.Producer.Acks.All)
            throw new InvalidOperationException("`acks` must be set to `all` when `enable.idempotence` is true");
        var linger = Time("queue.buffering.max.ms");
        var timeout = Time("message.timeout.ms") is { Ticks: > 0 } limit ? limit : Deadline.Longest;
        if (timeout <= linger)
            throw new InvalidOperationException("`message.timeout.ms` must be greater than `linger.ms`");
        var codec = this["compression.codec"] is "inherit" ? "none" : this["compression.codec"]!;
        var most = Int("max.in.flight.requests.per.connection");
        var options = (ProducerOptions)Common(new ProducerOptions { BootstrapServers = Addresses() });
        // The request timeout must not exceed the delivery timeout.
        var request = Min(Min(options.RequestTimeout, Time("request.timeout.ms")), timeout - linger);
        return options with
        {
            RequestTimeout = request,
            Acks = acks,
            EnableIdempotence = isIdempotent,
            TransactionalId = this["transactional.id"],
            TransactionTimeout = Time("transaction.timeout.ms"),
            Linger = linger,
            BatchSizeBytes = Math.Min(Int("batch.size"), Int("message.max.bytes")),
            // The queue limits are enforced before a message reaches this producer, and batches are larger than their messages.
            BufferMemoryBytes = long.MaxValue / 4,
            MaxRequestSizeBytes = Int("message.max.bytes") + HeaderOverheadBytes,
            DeliveryTimeout = timeout,
            MaxBlock = timeout,
            AllowAutoCreateTopics = AllowsTopicCreation,
            MaxInFlightRequests = isIdempotent ? Math.Min(most, MaxInFlightForIdempotence) : most,
            Retries = Int("message.send.max.retries"),
            Compression = CompressionTypes.Parse(codec.ToLowerInvariant()),
            CompressionLevel = LevelOf(codec, Int("compression.level")),
            MetadataMaxIdle = Deadline.Longest,
            CloseTimeout = TimeSpan.Zero,
        };
    }

    /// <exception cref="ArgumentException">There is no group, or a value is not valid.</exception>
    /// <exception cref="InvalidOperationException">Properties contradict each other.</exception>
    public ConsumerOptions ConsumerOptions()
    {
        var group = this["group.id"] ?? throw new ArgumentException("'group.id' configuration parameter is required and was not specified.");
        var isClassic = this["group.protocol"]!.Equals("classic", StringComparison.OrdinalIgnoreCase);
        if (isClassic && Time("max.poll.interval.ms") < Time("session.timeout.ms"))
            throw new InvalidOperationException("`max.poll.interval.ms` must be >= `session.timeout.ms`");
        return (ConsumerOptions)Common(new ConsumerOptions { BootstrapServers = Addresses() }) with
        {
            GroupId = group,
            GroupInstanceId = this["group.instance.id"],
            GroupProtocol = isClassic ? Barnabas.Client.Consumer.GroupProtocol.Classic : Barnabas.Client.Consumer.GroupProtocol.Consumer,
            GroupRemoteAssignor = this["group.remote.assignor"],
            AssignmentStrategies = this["partition.assignment.strategy"]!.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
            SessionTimeout = Time("session.timeout.ms"),
            HeartbeatInterval = Time("heartbeat.interval.ms"),
            MaxPollInterval = Time("max.poll.interval.ms"),
            AutoOffsetReset = this["auto.offset.reset"]!.ToLowerInvariant() switch
            {
                "smallest" or "earliest" or "beginning" => OffsetReset.Earliest,
                "error" => OffsetReset.None,
                _ => OffsetReset.Latest,
            },
            // This wrapper manages offset storage and commits.
            EnableAutoCommit = false,
            FetchMinBytes = Math.Max(1, Int("fetch.min.bytes")),
            FetchMaxBytes = Math.Min(Int("fetch.max.bytes"), Int("queued.max.messages.kbytes") * 1024),
            FetchMaxWait = Time("fetch.wait.max.ms"),
            MaxPartitionFetchBytes = Int("fetch.message.max.bytes"),
            IsolationLevel = this["isolation.level"]!.Equals("read_committed", StringComparison.OrdinalIgnoreCase)
                ? Barnabas.Client.IsolationLevel.ReadCommitted
                : Barnabas.Client.IsolationLevel.ReadUncommitted,
            CheckCrcs = Is("check.crcs"),
            AllowAutoCreateTopics = AllowsTopicCreation,
            ClientRack = this["client.rack"] ?? "",
        };
    }

    public AdminClientOptions AdminOptions() => (AdminClientOptions)Common(new AdminClientOptions { BootstrapServers = Addresses() });

    private const int HeaderOverheadBytes = 1024;

    // Returns a copy with the common options applied, preserving the runtime type.
    private ClientOptions Common(ClientOptions options) =>
        options with
        {
            ClientId = this["client.id"]!,
            RequestTimeout = Time("socket.timeout.ms"),
            RetryBackoff = Time("retry.backoff.ms"),
            RetryBackoffMax = Time("retry.backoff.max.ms"),
            ReconnectBackoff = Time("reconnect.backoff.ms"),
            ReconnectBackoffMax = Time("reconnect.backoff.max.ms"),
            ConnectionSetupTimeout = Time("socket.connection.setup.timeout.ms"),
            ConnectionSetupTimeoutMax = Time(
                IsSet("socket.connection.setup.timeout.max.ms") ? "socket.connection.setup.timeout.max.ms" : "socket.connection.setup.timeout.ms"
            ),
            ApiVersionsTimeout = Time(LibrdkafkaKeys.ApiVersionsTimeout),
            BrokerAddressFamily = LibrdkafkaKeys.ParseAddressFamily(this[LibrdkafkaKeys.AddressFamily]),
            ConnectionsMaxIdle = IdleLimit(options.BootstrapServers),
            ReceiveBufferBytes = Int("socket.receive.buffer.bytes") is > 0 and var received ? received : null,
            SendBufferBytes = Int("socket.send.buffer.bytes") is > 0 and var sent ? sent : null,
            MetadataMaxAge = MetadataRefreshInterval(),
            MetadataRecovery = this["metadata.recovery.strategy"]!.Equals("none", StringComparison.OrdinalIgnoreCase)
                ? Barnabas.Client.MetadataRecoveryStrategy.None
                : Barnabas.Client.MetadataRecoveryStrategy.Rebootstrap,
            MetadataRebootstrapTrigger = Time("metadata.recovery.rebootstrap.trigger.ms"),
            SecurityProtocol = SecurityProtocol,
            SslProperties = TlsProperties(),
            Sasl = SaslOptions(),
        };

    /// <summary>Splits a list of brokers into addresses of the form <c>host:port</c>.</summary>
    public static string[] ParseAddresses(string list) =>
        Array.ConvertAll(list.Split([',', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries), CompleteAddress);

    // As in librdkafka, the path of a URL is ignored, and the host and port default to localhost and 9092.
    private static string CompleteAddress(string address)
    {
        address = address.Split("://", 2) is [_, var rest] ? rest.Split('/')[0] : address.TrimEnd('/');
        return address.EndsWith(']') || !address.Contains(':', StringComparison.Ordinal) ? address + ":9092"
            : address.LastIndexOf(':') == 0 ? "localhost" + address
            : address;
    }

    private TimeSpan IdleLimit(IReadOnlyList<string> addresses) =>
        !IsSet("connections.max.idle.ms") && IdleLimits.IsAzure(addresses) ? IdleLimits.Azure
        : Time("connections.max.idle.ms") is { Ticks: > 0 } limit ? limit
        : Timeout.InfiniteTimeSpan;

    // The underlying client has one interval for refreshing and expiring metadata.
    private TimeSpan MetadataRefreshInterval()
    {
        var interval = Time("topic.metadata.refresh.interval.ms") is { Ticks: > 0 } periodic ? periodic : Deadline.Longest;
        return IsSet("metadata.max.age.ms") ? Min(interval, Time("metadata.max.age.ms")) : interval;
    }

    // librdkafka creates a client without any address, which cannot connect until AddBrokers is called.
    private string[] Addresses()
    {
        if (ParseAddresses(this["bootstrap.servers"] ?? "") is { Length: > 0 } addresses)
            return addresses;
        Warnings.Add("No `bootstrap.servers` configured: client will not be able to connect to Kafka cluster");
        return ["localhost:0"];
    }

    private static int? LevelOf(string codec, int level) =>
        codec.ToLowerInvariant() switch
        {
            _ when level < 0 => null,
            "gzip" => Math.Clamp(level, 1, 9),
            "lz4" => Math.Max(1, level),
            "zstd" => level,
            _ => null,
        };

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;
}
