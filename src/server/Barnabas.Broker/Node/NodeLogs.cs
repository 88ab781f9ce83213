using Barnabas.Broker.Configuration;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Formatting;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft;
using Barnabas.Storage;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Producers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>Startup helpers that open the node's logs and build its registration request.</summary>
internal static class NodeLogs
{
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LockRetryDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>Locks the log directories. A directory whose id cannot be read is offline.</summary>
    /// <exception cref="LogDirectoryInUseException">Another process uses one of the directories.</exception>
    public static async Task<LogManager> OpenAsync(BrokerConfig config, LogServices services, CancellationToken cancellation)
    {
        var logs = await RetryWhileLockedAsync(() => new LogManager(Options(config), services), services.Time, cancellation);
        foreach (var directory in logs.LiveDirectories.Where(directory => directory.Id == Uuid.Zero))
            directory.State.Fail($"Error while opening log dir {directory.Path}", new IOException("It has no readable directory id"));
        return logs;
    }

    /// <summary>Retries briefly, because a killed process keeps its locks until the kernel has finished its flushes.</summary>
    /// <exception cref="LogDirectoryInUseException">Another process uses a directory.</exception>
    public static async Task<T> RetryWhileLockedAsync<T>(Func<T> acquire, TimeProvider time, CancellationToken cancellation)
    {
        var startedAt = time.GetTimestamp();
        while (true)
        {
            try
            {
                return acquire();
            }
            catch (LogDirectoryInUseException) when (time.GetElapsedTime(startedAt) < LockTimeout) { }
            await Task.Delay(LockRetryDelay, time, cancellation);
        }
    }

    /// <summary>Returns the state of the metadata directory, which is one of the log directories or a dedicated directory.</summary>
    public static LogDirectoryState MetadataDirectory(BrokerConfig config, LogManager logs, ILogger logger)
    {
        var path = Path.GetFullPath(config.MetadataLogDir);
        return logs.Directories.FirstOrDefault(directory => directory.Path == path)?.State ?? new LogDirectoryState(path, logger);
    }

    /// <summary>Opens the metadata log.</summary>
    /// <exception cref="ConfigException">The directory is not formatted.</exception>
    public static MetadataNode OpenQuorum(
        BrokerConfig config,
        LogDirectoryState state,
        LogServices services,
        IRaftNetwork network,
        Random random,
        ILoggerFactory loggers
    )
    {
        state.EnsureOnline();
        var properties = MetaProperties.Read(services.Disk, state.Path) ?? throw new ConfigException($"No readable meta.properties file found in {state.Path}");
        return MetadataNode.Open(config, properties, services, state, network, new Random(random.Next()), loggers);
    }

    public static LogManagerOptions Options(BrokerConfig config) =>
        new()
        {
            LogDirs = config.LogDirs,
            MetadataLogDir = config.MetadataLogDir,
            MaxReserveBytes = config.GetLong("barnabas.disk.reserve.max.bytes"),
            DefaultConfig = LogConfigs.For(config, new Dictionary<string, string>()),
            RecoveryThreadsPerDataDir = config.GetInt("num.recovery.threads.per.data.dir"),
            Cleaner = Cleaner(config),
            InitialTaskDelayMs = config.GetLong("log.initial.task.delay.ms"),
            RetentionCheckIntervalMs = config.GetLong("log.retention.check.interval.ms"),
            FlushSchedulerIntervalMs = config.GetLong("log.flush.scheduler.interval.ms"),
            FlushOffsetCheckpointIntervalMs = config.GetLong("log.flush.offset.checkpoint.interval.ms"),
            FlushStartOffsetCheckpointIntervalMs = config.GetLong("log.flush.start.offset.checkpoint.interval.ms"),
            HighWatermarkCheckpointIntervalMs = config.GetLong("replica.high.watermark.checkpoint.interval.ms"),
            ProducerIdExpirationCheckIntervalMs = config.GetLong("producer.id.expiration.check.interval.ms"),
        };

    /// <summary>Builds the log cleaner options from the configuration.</summary>
    public static LogCleanerOptions Cleaner(BrokerConfig config) =>
        new()
        {
            IsEnabled = config.GetBoolean("log.cleaner.enable"),
            Threads = config.GetInt("log.cleaner.threads"),
            DedupeBufferSize = MemoryBudgets.OfProcess.Deduplication(config),
            DedupeBufferLoadFactor = config.GetDouble("log.cleaner.io.buffer.load.factor"),
            IoBufferSize = config.GetInt("log.cleaner.io.buffer.size"),
            MaxIoBytesPerSecond = config.GetDouble("log.cleaner.io.max.bytes.per.second"),
            BackoffMs = config.GetLong("log.cleaner.backoff.ms"),
            ReplicaWaitMs = config.GetLong("barnabas.log.cleaner.replica.wait.ms"),
        };

    public static ProducerStateOptions Producers(BrokerConfig config) =>
        new(config.GetInt("producer.id.expiration.ms"), config.GetBoolean("transaction.partition.verification.enable"));

    public static BrokerRegistrationRequest Registration(
        BrokerConfig config,
        BrokerIdentity identity,
        IReadOnlyList<NodeEndpoint> endpoints,
        LogManager logs,
        Random random
    )
    {
        var request = new BrokerRegistrationRequest
        {
            BrokerId = config.NodeId,
            ClusterId = identity.ClusterId,
            IncarnationId = Uuid.Random(random),
            Rack = config.GetOptionalString("broker.rack"),
            LogDirs = [.. logs.LiveDirectories.Select(d => d.Id)],
            PreviousBrokerEpoch = logs.PreviousBrokerEpoch,
        };
        foreach (var endpoint in endpoints)
            request.Listeners.Add(
                new()
                {
                    Name = endpoint.Name,
                    Host = endpoint.Host,
                    Port = (ushort)endpoint.Port,
                    SecurityProtocol = endpoint.SecurityProtocol,
                }
            );
        foreach (var (name, range) in ControllerOptions.SupportedFeaturesOf(config.UnstableFeatureVersionsEnable))
            request.Features.Add(
                new()
                {
                    Name = name,
                    MinSupportedVersion = range.Min,
                    MaxSupportedVersion = range.Max,
                }
            );
        request.Features.Add(
            new()
            {
                Name = LeaderNomination.Feature,
                MinSupportedVersion = 0,
                MaxSupportedVersion = 1,
            }
        );
        if (config.IsSet(DefaultMinIsr.Key))
            request.Features.Add(new() { Name = DefaultMinIsr.BrokerFeature, MaxSupportedVersion = short.CreateSaturating(config.GetInt(DefaultMinIsr.Key)) });
        return request;
    }

    public static ControllerRegistrationRequest Registration(BrokerConfig config, IReadOnlyList<NodeEndpoint> endpoints, Random random)
    {
        var request = new ControllerRegistrationRequest { ControllerId = config.NodeId, IncarnationId = Uuid.Random(random) };
        foreach (var endpoint in endpoints)
            request.Listeners.Add(
                new()
                {
                    Name = endpoint.Name,
                    Host = endpoint.Host,
                    Port = (ushort)endpoint.Port,
                    SecurityProtocol = endpoint.SecurityProtocol,
                }
            );
        foreach (var (name, range) in ControllerOptions.SupportedFeaturesOf(config.UnstableFeatureVersionsEnable))
            request.Features.Add(
                new()
                {
                    Name = name,
                    MinSupportedVersion = range.Min,
                    MaxSupportedVersion = range.Max,
                }
            );
        return request;
    }
}
