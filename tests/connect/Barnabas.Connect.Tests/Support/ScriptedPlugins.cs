using System.Collections.Concurrent;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Tests.Support;

/// <summary>Defines the behavior of a test source or sink. The connector's <c>script</c> setting selects it by name.</summary>
internal sealed class Script : IDisposable
{
    private static readonly ConcurrentDictionary<string, Script> All = new();

    public Script() => All[Name] = this;

    public string Name { get; } = Guid.NewGuid().ToString("N");

    public Action<ConnectorContext> OnStart { get; init; } = _ => { };

    public Func<CancellationToken, ValueTask<IReadOnlyList<SourceRecord>>> Poll { get; init; } =
        async cancellationToken =>
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return [];
        };

    public Func<IReadOnlyList<SinkRecord>, SinkTaskContext, Task> Put { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Derives a source task's configuration from the connector's.</summary>
    public Func<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>> TaskConfig { get; init; } = configs => configs;

    /// <summary>Called with the configuration of each source task that starts.</summary>
    public Action<IReadOnlyDictionary<string, string>> OnTaskStart { get; init; } = _ => { };

    public static Script Of(IReadOnlyDictionary<string, string> configs) => All[configs["script"]];

    public void Dispose() => All.TryRemove(Name, out _);
}

/// <summary>Connectors that follow a <see cref="Script"/>.</summary>
internal static class ScriptedPlugins
{
    private static readonly ConfigDef Definition = new ConfigDef().Define(new("script", ConfigType.String) { Documentation = "The script." });

    public static IReadOnlyList<ConnectorPlugin> All { get; } =
    [new("ScriptedSource", "1", IsSource: true, () => new Source(), []), new("ScriptedSink", "1", IsSource: false, () => new Sink(), [])];

    private sealed class Source : SourceConnector
    {
        private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();

        public override string Version => "1";

        public override ConfigDef Config => Definition;

        public override ConnectTask NewTask() => new ScriptedSourceTask();

        public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => [Script.Of(_configs).TaskConfig(_configs)];

        public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
        {
            _configs = configs;
            Script.Of(configs).OnStart(context);
            return Task.CompletedTask;
        }
    }

    private sealed class Sink : SinkConnector
    {
        private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();

        public override string Version => "1";

        public override ConfigDef Config => Definition;

        public override ConnectTask NewTask() => new ScriptedSinkTask();

        public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => [.. Enumerable.Repeat(_configs, maxTasks)];

        public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
        {
            _configs = configs;
            Script.Of(configs).OnStart(context);
            return Task.CompletedTask;
        }
    }

    private sealed class ScriptedSourceTask : SourceTask
    {
        private Script? _script;

        public override Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
        {
            _script = Script.Of(configs);
            _script.OnTaskStart(configs);
            return Task.CompletedTask;
        }

        public override ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken) => _script!.Poll(cancellationToken);
    }

    private sealed class ScriptedSinkTask : SinkTask
    {
        private Script? _script;
        private SinkTaskContext? _context;

        public override Task StartAsync(SinkTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
        {
            (_script, _context) = (Script.Of(configs), context);
            return Task.CompletedTask;
        }

        public override Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken) => _script!.Put(records, _context!);
    }
}
