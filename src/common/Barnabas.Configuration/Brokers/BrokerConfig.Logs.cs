namespace Barnabas.Configuration.Brokers;

/// <content>Log directories and retention settings. Time units take precedence as in Kafka.</content>
public sealed partial class BrokerConfig
{
    /// <summary>The log directories, as written in the file.</summary>
    public IReadOnlyList<string> LogDirs => Get("log.dirs") is null ? GetList("log.dir") : GetList("log.dirs");

    /// <summary>The log directories that receive no new partitions (KIP-1066), as configured. <c>*</c> selects all directories.</summary>
    public IReadOnlyList<string> CordonedLogDirs => GetList("cordoned.log.dirs") is ["*"] ? LogDirs : GetList("cordoned.log.dirs");

    /// <summary>The directory of the metadata log.</summary>
    public string MetadataLogDir => GetOptionalString("metadata.log.dir") ?? LogDirs[0];

    /// <summary>The log retention time in milliseconds, or -1 for unlimited.</summary>
    public long LogRetentionMs
    {
        get
        {
            var ms = GetOptionalLong("log.retention.ms") ?? GetOptionalLong("log.retention.minutes") * 60_000L ?? GetLong("log.retention.hours") * 3_600_000L;
            return ms < 0 ? -1 : ms;
        }
    }

    /// <summary>The maximum age of a segment before it is rolled, in milliseconds.</summary>
    public long LogRollMs => GetOptionalLong("log.roll.ms") ?? GetLong("log.roll.hours") * 3_600_000L;

    /// <summary>The maximum random jitter subtracted from <see cref="LogRollMs"/>, in milliseconds.</summary>
    public long LogRollJitterMs => GetOptionalLong("log.roll.jitter.ms") ?? GetLong("log.roll.jitter.hours") * 3_600_000L;

    /// <summary>The maximum time before a message is flushed, in milliseconds.</summary>
    public long LogFlushIntervalMs => GetOptionalLong("log.flush.interval.ms") ?? GetLong("log.flush.scheduler.interval.ms");

    /// <summary>The local retention time in milliseconds, or -2 to use the overall retention time.</summary>
    public long LogLocalRetentionMs => GetLong("log.local.retention.ms");

    /// <summary>The default partition count for new topics.</summary>
    public int NumPartitions => GetInt("num.partitions");

    /// <summary>The default replication factor for new topics.</summary>
    public int DefaultReplicationFactor => GetInt("default.replication.factor");

    /// <summary>Whether topics are created automatically on first use.</summary>
    public bool AutoCreateTopicsEnable => GetBoolean("auto.create.topics.enable");

    /// <summary>The maximum request size, in bytes.</summary>
    public int SocketRequestMaxBytes => GetInt("socket.request.max.bytes");

    /// <summary>Per-address overrides of the connection limit.</summary>
    public IReadOnlyDictionary<string, int> MaxConnectionsPerIpOverrides
    {
        get
        {
            var map = new Dictionary<string, int>(StringComparer.Ordinal);
            foreach (var (address, limit) in EndpointParser.ParsePairs("max.connections.per.ip.overrides", GetString("max.connections.per.ip.overrides")))
                map[address] = int.TryParse(limit, out var count)
                    ? count
                    : throw new ConfigException($"Error parsing configuration property 'max.connections.per.ip.overrides': For input string: \"{limit}\"");
            return map;
        }
    }

    /// <summary>Whether unstable API versions are enabled.</summary>
    public bool UnstableApiVersionsEnable => GetBoolean("unstable.api.versions.enable");

    /// <summary>Whether unstable feature versions are enabled.</summary>
    public bool UnstableFeatureVersionsEnable => GetBoolean("unstable.feature.versions.enable");

    /// <summary>
    /// Whether empty log directories are formatted at startup. True with <c>barnabas.format.empty.directories</c> or a ZooKeeper-era configuration.
    /// </summary>
    public bool FormatsEmptyDirectories => GetBoolean("barnabas.format.empty.directories") || IsZooKeeperEra;
}
