using System.Diagnostics.Metrics;
using Barnabas.Client;
using Barnabas.Client.Memory;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Worker;

/// <summary>The services that the worker provides to one connector or task instance. Disposed when that instance has stopped or is abandoned.</summary>
/// <param name="Clients">The environment for Kafka clients that the plugin creates.</param>
/// <param name="Metrics">The meter for the plugin's own instruments.</param>
internal sealed record PluginServices(ClientEnvironment Clients, Meter Metrics) : IDisposable
{
    /// <summary>A task's share of the memory budget; null for a connector.</summary>
    public MemoryShare? Memory { get; init; }

    /// <summary>Creates the services of a connector, or of one of its tasks.</summary>
    public static PluginServices Create(ClientEnvironment environment, string connector, int? task, string? flow = null)
    {
        List<KeyValuePair<string, object?>> tags = [new("connector", connector)];
        if (task is not null)
            tags.Add(new("task", task));
        if (flow is not null)
            tags.Add(new("flow", flow));

        // A plugin's clients authenticate with their own options, never with the worker's certificate or login.
        return new PluginServices(environment with { Security = null, Authenticator = null }, new Meter(PluginMeter.Name, null, tags));
    }

    public void Dispose()
    {
        Metrics.Dispose();
        Memory?.Dispose();
    }
}
