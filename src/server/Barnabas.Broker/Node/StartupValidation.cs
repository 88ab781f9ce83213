using Barnabas.Broker.Cache;
using Barnabas.Broker.Security;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tiering;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Authorizer;
using Barnabas.Metadata.Formatting;
using Barnabas.Metadata.Image;
using Barnabas.Storage;
using Barnabas.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Node;

/// <summary>The validation that startup and <c>kafka-server-start --check</c> share. It writes nothing, so it is safe while the node is running.</summary>
internal static class StartupValidation
{
    /// <summary>Runs before a node opens its log directories. Every check that needs neither the metadata image nor another node belongs here.</summary>
    /// <exception cref="ConfigException">The node cannot start with this configuration.</exception>
    /// <returns>The broker's remote storage, or null if it has none.</returns>
    public static async Task<RemoteStorageOptions?> RunAsync(BrokerConfig config, NodeEnvironment environment, ILogger logger)
    {
        StoredFeatureLevels.Verify(config, environment.Disk);
        var remoteStorage = TieringActivation.Resolve(config, logger);
        if (remoteStorage?.RelativePathWarning is { } warning)
            TieringLogMessages.LocationIsRelative(logger, warning);
        if (remoteStorage is null && RemoteStorageOptions.FindIneffectiveKeys(config, null) is { Count: > 0 } ignored)
            TieringLogMessages.SettingsIgnoredWhileOff(logger, ignored);
        if (config.IsBroker && remoteStorage is null)
            TieredStorageCheck.Run(config, environment.Disk, MetadataImage.Empty);
        await OutgoingLoginCheck.RunAsync(config, environment, logger);
        AuthorizerOptions.Read(config);
        ListenerSet.Limits(config, host => throw new ConfigException($"max.connections.per.ip.overrides names the host {host}, which cannot be resolved"));
        foreach (var endpoint in BoundListeners(config))
            new ListenerSecurity(endpoint, config, new MetadataCache(), environment.Time, NullLogger.Instance).Stop();
        return remoteStorage;
    }

    /// <summary>Calls <see cref="RunAsync"/>, then tries the directories and addresses that a starting node would open.</summary>
    /// <exception cref="ConfigException">The node would not start, or its quorum would not form after all controllers were stopped.</exception>
    /// <exception cref="TransportException">An address cannot be bound.</exception>
    /// <returns>The broker's remote storage, or null if it has none.</returns>
    public static async Task<RemoteStorageOptions?> DryRunAsync(BrokerConfig config, ITransport transport, IDisk disk, TimeProvider time, Random random)
    {
        var remoteStorage = await RunAsync(config, new NodeEnvironment(transport, disk, time, random, NullLoggerFactory.Instance), NullLogger.Instance);
        OutgoingLoginCheck.WarnIfQuorumCannotForm(config, new WarningsAsErrors());
        var hosts = BoundListeners(config).Select(endpoint => endpoint.Host);
        if (config.GetOptionalString("barnabas.metrics.listener") is { Length: > 0 } address)
            hosts = hosts.Append(TelemetryEndpoint.ParseAddress(address).Host);
        foreach (var host in hosts.Distinct())
        {
            // The running node holds the configured port.
            var listener = await transport.ReserveAsync(host, 0);
            await listener.DisposeAsync();
        }
        NodeDirectories.Verify(config, disk, NullLogger.Instance);
        return remoteStorage;
    }

    private static IEnumerable<Endpoint> BoundListeners(BrokerConfig config) =>
        config.BrokerListeners.Concat(config.GetBoolean(BrokerConfig.ControllerListenerEnable) ? config.ControllerListeners : []);

    private sealed class WarningsAsErrors : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                throw new ConfigException(formatter(state, exception));
        }
    }
}
