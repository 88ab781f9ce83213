using Barnabas.Client;
using Barnabas.Configuration;
using Barnabas.Connect;
using Barnabas.Connect.Cdc;
using Barnabas.Connect.Elasticsearch;
using Barnabas.Connect.Errors;
using Barnabas.Connect.File;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Http;
using Barnabas.Connect.Jdbc;
using Barnabas.Connect.Mirror;
using Barnabas.Connect.MongoDb;
using Barnabas.Connect.Mqtt;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Schemas;
using Barnabas.Connect.Sql;
using Barnabas.Connect.Storage;
using Barnabas.Connect.Worker;
using Barnabas.Metadata.Image;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.Logging;
using Barnabas.WorkerHost.Metrics;

namespace Barnabas.WorkerHost;

/// <summary>Runs a worker until shutdown, logging to standard output and <c>logs/connect.log</c>.</summary>
internal static class ConnectRunner
{
    /// <summary>The built-in connectors and converters.</summary>
    public static PluginCatalog Plugins { get; } =
        new PluginCatalog(
            () => FilePlugins.All,
            () => JdbcPlugins.All,
            () => CdcPlugins.All,
            () => HttpPlugins.All,
            () => MqttPlugins.All,
            () => MongoDbPlugins.All,
            () => StoragePlugins.All,
            () => MirrorPlugins.All,
            () => ElasticsearchPlugins.All,
            () => SqlPlugins.All
        )
            .WithConverters(SchemaConverters.All)
            .WithTransformations(ConditionFilter.All);

    /// <summary>Starts a worker embedded in a node's process and connected to that node, with the topics, group and port used in the tutorials.</summary>
    public static async Task<ConnectNode> StartEmbeddedAsync(
        HostContext context,
        IReadOnlyList<NodeEndpoint> endpoints,
        string listener,
        string? pluginPath,
        IReadOnlyDictionary<string, string> settings,
        Transport.ITransport transport,
        NodeLoggerFactory loggers
    )
    {
        // Its REST API has no authentication, so this worker must never use the node's credentials.
        var open = endpoints.Where(endpoint => endpoint.SecurityProtocol == (short)Barnabas.Configuration.Brokers.SecurityProtocol.Plaintext).ToList();
        if (open.Count == 0)
        {
            throw new ConnectException(
                "The node has no PLAINTEXT listener, and the worker of --connect has no credentials. Run connect-distributed.sh with its own credentials."
            );
        }

        ProcessThreading.ReservePoolThreads();
        if (pluginPath is not null)
            PluginFailures.Contain(loggers.CreateLogger("Barnabas.Connect"));
        var bootstrapServers = string.Join(',', open.Select(endpoint => $"{endpoint.Host}:{endpoint.Port}"));
        var properties = new Dictionary<string, string>(settings)
        {
            ["bootstrap.servers"] = bootstrapServers,
            ["group.id"] = "connect-cluster",
            ["key.converter"] = "org.apache.kafka.connect.json.JsonConverter",
            ["value.converter"] = "org.apache.kafka.connect.json.JsonConverter",
            ["listeners"] = listener,
            ["scheduled.rebalance.max.delay.ms"] = "0",
        };
        if (pluginPath is not null)
            properties["plugin.path"] = pluginPath;
        foreach (var (prefix, topic) in ((string, string)[])[("offset", "connect-offsets"), ("config", "connect-configs"), ("status", "connect-status")])
            properties[prefix + ".storage.topic"] = topic;

        return await ConnectNode.StartAsync(
            WorkerConfig.Distributed(properties),
            Plugins,
            ClientEnvironment.ForProgram(loggers) with
            {
                Transport = transport,
            },
            context.Stop
        );
    }

    /// <summary>Reads a worker's file.</summary>
    public static WorkerConfig ReadConfig(string file, Func<IReadOnlyDictionary<string, string>, WorkerConfig> parse) => ConfigFile.Read(file, properties =>
        {
            ContainerSettings.CheckFileCommand(ContainerHost.OfImage(), "CONNECT_", properties);
            try
            {
                return parse(WorkerLogins.Complete(properties));
            }
            catch (ConfigException error) when (!properties.ContainsKey("bootstrap.servers"))
            {
                error.Because(FailureCause.WorkerFileMissing);
                throw;
            }
        });

    public static async Task<int> RunAsync(
        HostContext context,
        WorkerConfig config,
        string file,
        IReadOnlyList<ConnectorFile> connectors,
        string? warning = null
    )
    {
        await using var process = await WorkerProcess.StartAsync(context, config.Values.GetList("plugin.path"));
        var loggers = process.Loggers;
        var logger = loggers.CreateLogger("Barnabas.Connect");
        if (config.DescribeUnknownKeys() is { Length: > 0 } unknown)
            ServerLogMessages.UnknownKeys(logger, file, unknown);
        if (warning is not null)
            ServerLogMessages.ConfigurationWarning(logger, warning);
        var source = file;
        try
        {
            await using var telemetry = await WorkerTelemetry.StartAsync(config, context.Time, loggers);
            await using var node = await ConnectNode.StartAsync(config, Plugins, ClientEnvironment.ForProgram(loggers), context.Stop);
            telemetry?.ExportTaskStates(node);
            telemetry?.ExportCertificates(() => node.Certificates);
            foreach (var connector in connectors)
            {
                source = connector.Path;
                if (connector.Configs.GetValueOrDefault("name") is not { } name)
                    throw new ConfigException("Missing required configuration \"name\" which has no default value.");
                _ = await node.Herder.PutAsync(name, connector.Configs, connector.Target, mayReplace: false, context.Stop);
            }

            await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, context.Stop);
        }
        catch (OperationCanceledException) when (context.Stop.IsCancellationRequested)
        {
            // Shutdown was requested.
        }
        catch (Exception error) when (error is ConnectException or ConfigException or IOException or Transport.TransportException)
        {
            throw new HostException($"Stopping due to error: {(error is ConfigException or RestException ? source + ": " : "")}{error.Message}", error).Because(
                FailureCauses.Find(error) == FailureCause.PortInUse ? FailureCause.WorkerPortInUse : null
            );
        }

        return 0;
    }
}
