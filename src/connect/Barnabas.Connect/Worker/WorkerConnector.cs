using Barnabas.Connect.Config;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Tasks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Worker;

/// <summary>One instance of a connector plugin with its context. Its methods run plugin code, and must be called one at a time.</summary>
internal sealed class WorkerConnector(
    ConnectorPlugin plugin,
    ConnectorContext context,
    PluginServices services,
    IReadOnlyDictionary<string, string> configs,
    WaitReport waits,
    SecretMask mask,
    ILogger logger
) : IDisposable
{
    // Null before the start and after the stop.
    private Connector? _connector;

    /// <summary>The wait reason that the connector has reported, or null. Thread-safe.</summary>
    public Waiting? Waiting => waits.Current;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _connector = plugin.Create();
        await _connector.StartAsync(context, configs, cancellationToken);
        WorkerLogMessages.ConnectorStarted(logger, context.Name, plugin.ClassName);
    }

    /// <exception cref="ConnectException">The connector has generated more tasks than <c>tasks.max</c>.</exception>
    public IReadOnlyList<IReadOnlyDictionary<string, string>> GenerateTasks(IReadOnlyDictionary<string, string> connectorConfigs)
    {
        var connector = _connector ?? throw new ConnectException($"Connector {context.Name} is not running.");
        var values = (plugin.IsSource ? ConnectorKeys.Source : ConnectorKeys.Sink).Parse(connectorConfigs);
        var max = values.GetInt("tasks.max");
        var tasks = connector.TaskConfigs(Math.Min(max, ConnectorLimits.MaxTasks + 1));
        if (tasks.Count > ConnectorLimits.MaxTasks)
            throw new ConnectException($"The connector {context.Name} has generated more than {ConnectorLimits.MaxTasks} tasks. Lower tasks.max.");
        if (tasks.Count > max && values.GetBoolean("tasks.max.enforce"))
        {
            throw new ConnectException(
                $"The connector {context.Name} has generated {tasks.Count} tasks, which is greater than {max}, "
                    + "the maximum number of tasks it is configured to create."
            );
        }

        return [.. tasks.Select(task => Complete(task, connectorConfigs))];
    }

    /// <summary>Stops the connector if it was started, successfully or not, and has not been stopped yet. Logs its exception.</summary>
    public async Task StopAsync()
    {
        if (_connector is not { } connector)
            return;
        _connector = null;
        try
        {
            await connector.StopAsync();
        }
        catch (Exception error)
        {
            var masked = mask.Apply(error);
            WorkerLogMessages.ConnectorStopFailed(logger, context.Name, masked.Message, masked);
        }
    }

    /// <summary>Removes the connector's metrics. Thread-safe.</summary>
    public void Dispose() => services.Dispose();

    // Apache Kafka's workers need these settings to start a task. The config topic does not store null values.
    private IReadOnlyDictionary<string, string> Complete(IReadOnlyDictionary<string, string> task, IReadOnlyDictionary<string, string> connector)
    {
        var complete = task.Where(pair => pair.Value is not null).ToDictionary();
        complete["task.class"] = plugin.TaskClassName;
        foreach (var key in (string[])["topics", "topics.regex"])
            if (connector.TryGetValue(key, out var topics))
                complete[key] = topics;
        return complete;
    }
}
