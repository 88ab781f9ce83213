using System.Globalization;
using Barnabas.Connect.Config;
using Barnabas.Connect.Sdk;

namespace Barnabas.Testing.Tests.Proof.Connectors;

internal sealed class TestSourceConnector(PluginHost host) : SourceConnector
{
    private readonly TestConnectorLogic _logic = new(host);

    public override string Version => "1";

    public override ConfigDef Config { get; } = new();

    public override ConnectTask NewTask() => new TestSourceTask(host);

    public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken) =>
        _logic.StartAsync(context, configs, cancellationToken);

    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => _logic.TaskConfigs(maxTasks);

    public override Task StopAsync() => _logic.StopAsync();

    public override bool? SupportsExactlyOnce(IReadOnlyDictionary<string, string> configs) => true;

    public override bool CanDefineTransactionBoundaries(IReadOnlyDictionary<string, string> configs) => true;
}

internal sealed class TestSinkConnector(PluginHost host) : SinkConnector
{
    private readonly TestConnectorLogic _logic = new(host);

    public override string Version => "1";

    public override ConfigDef Config { get; } = new();

    public override ConnectTask NewTask() => new TestSinkTask(host);

    public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken) =>
        _logic.StartAsync(context, configs, cancellationToken);

    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => _logic.TaskConfigs(maxTasks);

    public override Task StopAsync() => _logic.StopAsync();
}

/// <summary>The configuration of a test task. Source partitions move to other tasks whenever the revision, the layout or the task count changes.</summary>
/// <param name="Revision">The revision of the connector's configuration.</param>
/// <param name="Layout">The version of the external system's layout, such as its list of tables.</param>
/// <param name="Count">The number of tasks.</param>
internal readonly record struct TaskSet(int Revision, int Layout, int Count)
{
    internal static TaskSet Parse(IReadOnlyDictionary<string, string> configs)
    {
        var parts = configs["task.set"].Split('/').Select(part => int.Parse(part, CultureInfo.InvariantCulture)).ToList();
        return new TaskSet(parts[0], parts[1], parts[2]);
    }

    internal int OwnerOf(int partition) => (partition + Revision + Layout) % Count;

    public override string ToString() => $"{Revision}/{Layout}/{Count}";
}

/// <summary>The behavior that the source and the sink connector share.</summary>
internal sealed class TestConnectorLogic(PluginHost host)
{
    private PluginInstance? _instance;

    private PluginInstance Instance => host.Started(_instance);

    internal Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _instance?.Require(false, "Start was called twice");
        _instance = new(host, host.ModelOf(configs), task: null, configs["revision"]) { RequestTaskReconfiguration = context.RequestTaskReconfiguration };
        return _instance.StartAsync(cancellationToken);
    }

    internal IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks)
    {
        Instance.Call(Callback.TaskConfigs);
        var tasks = new TaskSet(int.Parse(Instance.Configuration, CultureInfo.InvariantCulture), Instance.Model.Layout, maxTasks);
        return [.. Enumerable.Repeat(new Dictionary<string, string> { ["name"] = Instance.Model.Name, ["task.set"] = tasks.ToString() }, maxTasks)];
    }

    internal Task StopAsync() => Instance.StopAsync();
}
