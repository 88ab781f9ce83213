using Barnabas.Connect.Sdk;
using Barnabas.Connect.Testing.Conformance;

namespace Barnabas.Connect.Testing;

/// <summary>
/// Checks that a connector follows the plugin contract. It must have a valid configuration definition, create at most <c>tasks.max</c> tasks, honor
/// cancellation, stop promptly, stop safely after a failed start, and lose no record across pauses, restarts, reconfiguration, rebalances and crashes.
/// </summary>
public static class ConnectorConformance
{
    /// <summary>Checks a source connector against an external system that is initially empty.</summary>
    /// <param name="create">Returns a new, unstarted connector on every call.</param>
    /// <param name="options">The configuration, and access to the external system.</param>
    /// <exception cref="ConnectorTestException">The connector breaks a rule.</exception>
    public static Task CheckSourceAsync(Func<SourceConnector> create, SourceConformanceOptions options) =>
        CheckAsync(create, options, harness => new SourceDeliveryCheck(harness, options));

    /// <summary>Checks a sink connector against an external system that is initially empty.</summary>
    /// <param name="create">Returns a new, unstarted connector on every call.</param>
    /// <param name="options">The configuration, and access to the external system.</param>
    /// <exception cref="ConnectorTestException">The connector breaks a rule.</exception>
    public static Task CheckSinkAsync(Func<SinkConnector> create, SinkConformanceOptions options) =>
        CheckAsync(create, options, harness => new SinkDeliveryCheck(harness, options));

    private static async Task CheckAsync(Func<Connector> create, ConformanceOptions options, Func<ConnectorHarness, DeliveryCheck> createDeliveryCheck)
    {
        ArgumentNullException.ThrowIfNull(create);
        ArgumentNullException.ThrowIfNull(options);
        await using var harness = await ConnectorHarness.StartAsync(create, options.Harness);
        harness.IsStrict = true;
        var config = harness.Complete(options.Config);
        config.TryAdd("tasks.max", "2");
        if (options.BootstrapConfig is not null)
            foreach (var (key, value) in options.BootstrapConfig(harness.BootstrapServers))
                config[key] = value;
        DefinitionCheck.Run(create, config);
        await new StartStopCheck(create, harness.Monitor.StopTimeout, options.Harness.Timeout).RunAsync(config, options.UnresponsiveConfig);
        await using var delivery = createDeliveryCheck(harness);
        await delivery.RunAsync(config);
    }
}
