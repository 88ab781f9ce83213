using System.Runtime.CompilerServices;
using Barnabas.Broker.Node;
using Barnabas.Broker.Security;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tiering;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Server.Installing;
using Barnabas.Server.Jvm;
using Barnabas.Server.Logging;
using Barnabas.Server.Memory;
using Barnabas.Server.Otlp;
using Barnabas.Server.Processes;
using Barnabas.Server.ZooKeeper;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Tiering.Stores;
using Barnabas.Transport;
using Barnabas.Transport.Reach;
using Barnabas.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Server;

/// <summary>Runs a node until shutdown or failure, logging to <c>logs/server.log</c>.</summary>
internal static class NodeRunner
{
    private static readonly string[] Log4jFileProperties = ["log4j2.configurationFile", "log4j.configurationFile", "log4j.configuration"];

    /// <param name="context">The process.</param>
    /// <param name="config">The node's configuration.</param>
    /// <param name="source">The configuration source, for log messages.</param>
    /// <param name="console">The console log output.</param>
    /// <param name="onStarted">Called when the node is ready for clients.</param>
    /// <param name="startServices">Starts an additional in-process service. May be null.</param>
    /// <param name="status">Shows log loading progress. Null if the node logs to the console.</param>
    /// <param name="warning">A warning about the configuration to log first, or null.</param>
    /// <param name="wrapControllerTransport">Decorates the transport of a dedicated controller. May be null.</param>
    /// <param name="configFile">The full path of the properties file, if that file alone configures the node.</param>
    public static async Task<int> RunAsync(
        HostContext context,
        BrokerConfig config,
        string source,
        LogConsole console,
        Action<BrokerNode>? onStarted = null,
        Func<BrokerNode, NodeLoggerFactory, Task<IAsyncDisposable?>>? startServices = null,
        IStartupProgress? status = null,
        string? warning = null,
        Func<ITransport, ITransport>? wrapControllerTransport = null,
        string? configFile = null
    )
    {
        var levels = LogLevels.Load(Path.Combine(context.Home, "config"), "log4j");
        levels.Override(
            Log4jFileProperties.Select(JvmOptions.Current.PathOf).FirstOrDefault(path => path is not null),
            Environment.GetEnvironmentVariable("KAFKA_LOG4J_ROOT_LOGLEVEL"),
            Environment.GetEnvironmentVariable("KAFKA_LOG4J_LOGGERS")
        );
        await using var sink = new LogSink(console, LogFileOf(context), context.Time);
        using var loggers = new NodeLoggerFactory(
            levels,
            config.GetString("barnabas.log.format") == "json" ? new JsonLayout() : new TextLayout(),
            sink,
            context.Time
        );
        var logger = loggers.CreateLogger("Barnabas.Server");
        foreach (var problem in levels.Problems)
            ServerLogMessages.LogLevelProblem(logger, problem);
        if (UnknownBrokerKeys.Describe(config) is { Length: > 0 } unknown)
            ServerLogMessages.UnknownKeys(logger, source, unknown);
        if (warning is not null)
            ServerLogMessages.ConfigurationWarning(logger, warning);
        try
        {
            ValidateHostSettings(config);
            if (DirectoryRecord.Of(config)?.Check() is { } removed)
                ServerLogMessages.ConfigurationWarning(logger, removed);
            if (TemporaryDirectories.Describe(config) is { } temporary)
                ServerLogMessages.ConfigurationWarning(logger, temporary);
            using var writeback = new WritebackThreads([.. config.LogDirs, config.MetadataLogDir], context.Time, logger);
            using var disk = new NodeDisk(config, new PhysicalDisk { Pacers = writeback.Pacers, CreatesPrivateDirectories = true }, context.Time);
            await disk.RunAsync(() => RunAsync(context, config, disk, configFile, loggers, logger, onStarted, startServices, status, wrapControllerTransport));
            return 0;
        }
        catch (OperationCanceledException) when (context.Stop.IsCancellationRequested)
        {
            ServerLogMessages.StoppedWhileStarting(logger, config.NodeId);
            return 0;
        }
        catch (Exception error)
        {
            var reason = config.Resolved.Redact(FailureText.Of(error));
            ServerLogMessages.Failed(logger, config.NodeId, reason);
            if (error is ConfigException)
                throw new HostException($"{source}: {reason}").Because(FailureCauses.Find(error));
            if (reason != error.Message)
                throw new HostException(reason, error);
            throw;
        }
    }

    /// <summary>Validates a configuration as startup does, without starting the node. It writes only the test object of tiered storage.</summary>
    /// <exception cref="HostException">The configuration was rejected.</exception>
    public static async Task CheckAsync(HostContext context, BrokerConfig config, string source)
    {
        try
        {
            ValidateHostSettings(config);
            DirectoryRecord.Of(config)?.Check();
            var transport = new SocketTransport(NodeSockets.Of(config));
            if (await StartupValidation.DryRunAsync(config, transport, new PhysicalDisk(), context.Time, Random.Shared) is { } remoteStorage)
                await CheckRemoteStorageAsync(context, config, remoteStorage);
        }
        catch (Exception error)
        {
            throw new HostException($"{source}: {config.Resolved.Redact(FailureText.Of(error))}").Because(FailureCauses.Find(error));
        }
    }

    /// <summary>The path of server.log.</summary>
    public static string LogFileOf(HostContext context) => Path.Combine(context.LogDirectory, "server.log");

    // Returns null for a directory, which the broker opens itself. The AWS SDK is loaded only if the location is a bucket.
    private static IRemoteStore? OpenRemoteStore(HostContext context, BrokerConfig config, RemoteStorageOptions options, ILogger logger)
    {
        options.EnsureOutside([.. config.LogDirs, config.MetadataLogDir], Installation.Resolve);
        return options.Bucket is null ? null : TieredBucket.Open(options, context.Time, logger);
    }

    private static async Task CheckRemoteStorageAsync(HostContext context, BrokerConfig config, RemoteStorageOptions options)
    {
        if (File.Exists(options.Directory))
            throw new ConfigException($"Tiered storage cannot use {options.Directory}, which is a file. Choose a directory");
        using var bucket = OpenRemoteStore(context, config, options, NullLogger.Instance);
        if (options.RelativePathWarning is { } warning)
            context.Error.WriteLine($"Warning: {config.Resolved.Redact(warning)}.");
        if (RemoteStorageOptions.FindIneffectiveKeys(config, options) is { Count: > 0 } ignored)
            context.Error.WriteLine($"Warning: These settings have no effect on the built-in tiered storage: {string.Join(", ", ignored)}.");
        var disk = new PhysicalDisk();
        using var workers = new StorageWorkers(context.Time, NullLogger.Instance, 1);
        var store = bucket ?? RemoteStore.OfDirectory(disk, RemoteStoreCheck.FindTestDirectory(options, disk), workers);
        var check = new RemoteStoreCheck(options, store, config.NodeId, context.Time, NullLogger.Instance);
        if (await check.DryRunAsync(disk, TieringActivation.MarkerPath(config), context.Stop) is { } problem)
            context.Error.WriteLine($"Warning: {config.Resolved.Redact(problem)}.");
    }

    private static void ValidateHostSettings(BrokerConfig config)
    {
        new ReachPolicy(config, LocalNetwork.OfProcess.IsImage).CheckRemoteControllers();
        OtlpOptions.Of(config);
    }

    private static async Task RunAsync(
        HostContext context,
        BrokerConfig config,
        NodeDisk disk,
        string? configFile,
        NodeLoggerFactory loggers,
        ILogger logger,
        Action<BrokerNode>? onStarted,
        Func<BrokerNode, NodeLoggerFactory, Task<IAsyncDisposable?>>? startServices,
        IStartupProgress? status,
        Func<ITransport, ITransport>? wrapControllerTransport
    )
    {
        // Not the cryptographic generator: OpenSSL would be loaded at each start for one number.
        var random = new Random(Random.Shared.Next());
        ProcessThreading.DisableInlineCompletions();
        ProcessThreading.ReservePoolThreads();
        using var outOfMemory = OutOfMemoryReporter.Install(LogFileOf(context), context.Time, logger);
        config = await NodeSockets.WithHostNameAsync(config, context.Stop);
        var transport = new SocketTransport(NodeSockets.Of(config));
        if (config is { IsZooKeeperEra: true, IsController: false })
        {
            var isNew = LogDirStatus.Read(new PhysicalDisk(), Path.GetFullPath(config.MetadataLogDir)).IsEmpty;
            if (await new ZooKeeperProbe(transport, context.Time, context.Out).CheckEnsembleAsync(config, isNew, context.Stop) is { } warning)
                ServerLogMessages.ConfigurationWarning(logger, warning);
        }

        using var service = new ServiceManager(context.Time);
        var environment = new NodeEnvironment(transport, disk.Disk, context.Time, random, loggers, status)
        {
            AwaitingPeers = service.NotifySoon,
            RecordDirectories = StateDirectory.OfProcess.FindRecordDirectories(config, context.LogDirectory, context.Home),
            ConfigFile = configFile,
            Network = LocalNetwork.OfProcess,
        };
        if (config is { IsController: true, IsBroker: false })
        {
            await using var controller = await ControllerNode.StartInAsync(
                config,
                environment with
                {
                    Transport = wrapControllerTransport?.Invoke(transport) ?? transport,
                },
                context.Stop
            );
            OnStarted();
            await using var exported = OtlpOptions.Of(config) is { } target ? StartExport(target, controller.ReadMetrics, context.Time, loggers) : null;
            ServerLogMessages.Started(logger, config.NodeId);
            await WaitAsync(context, controller.Failed);
            return;
        }

        environment = environment with
        {
            OpenRemoteStore = options => OpenRemoteStore(context, config, options, loggers.CreateLogger("Barnabas.TieredStorage")),
        };
        var node = await BrokerNode.StartInAsync(config, environment, context.Stop);
        try
        {
            status?.Clear();
            OnStarted();
            await using var export = OtlpOptions.Of(config) is { } options
                ? StartExport(options, node.ReadMetrics, context.Time, loggers, node.RefreshMetricsAsync)
                : null;
            using var idleMemory = new IdleMemory(new ProcessMemory(), context.Time, recordsAppended: node.CountRecordsAppended);
            ServerLogMessages.Started(logger, config.NodeId);
            await using var services = startServices is null ? null : await startServices(node, loggers);
            onStarted?.Invoke(node);
            await WaitAsync(context, node.Failed);
        }
        finally
        {
            if (!await disk.StopAsync(node))
                ServerLogMessages.ShutdownAbandoned(logger, config.NodeId);
        }

        void OnStarted()
        {
            if (DirectoryRecord.Of(config)?.Save() is { } problem)
                ServerLogMessages.ConfigurationWarning(logger, problem);
            service.NotifyReady();
        }
    }

    private static async Task WaitAsync(HostContext context, Task<Exception> failed)
    {
        var stopRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = context.Stop.Register(stopRequested.SetResult);
        if (await Task.WhenAny(stopRequested.Task, failed) == failed)
            throw await failed;
    }

    // A separate method, so that OpenTelemetry is loaded only if it is enabled.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static IAsyncDisposable StartExport(
        OtlpOptions options,
        Func<IReadOnlyList<MetricSample>> readMetrics,
        TimeProvider time,
        ILoggerFactory loggers,
        Func<Task>? refresh = null
    ) => OtlpExport.Start(options, readMetrics, time, loggers.CreateLogger("Barnabas.Telemetry"), refresh);
}

/// <summary>Displays the progress of log loading while a node starts.</summary>
internal interface IStartupProgress : IProgress<LogsLoaded>
{
    /// <summary>Erases the progress display.</summary>
    void Clear();
}
