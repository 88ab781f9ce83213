using Barnabas.Client;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Predicates;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Testing.Conformance;
using Barnabas.Connect.Transforms;
using Barnabas.Connect.Worker;
using Barnabas.Transport;

namespace Barnabas.Connect.Testing.Hosting;

/// <summary>
/// A distributed worker that can crash. A crash closes its sockets, blocks its plugin calls and stops its timers, so the worker makes no further
/// progress and is left to the garbage collector. Not thread-safe.
/// </summary>
internal sealed class HarnessWorker(WorkerConfig config, PluginMonitor monitor) : IAsyncDisposable
{
    private readonly CancellationTokenSource _crashed = new();
    private readonly CancellationTokenSource _frozen = new();
    private ConnectNode? _node;

    public Herder Herder => _node!.Herder;

    /// <summary>The worker's ID in statuses.</summary>
    public string Id => new Uri(_node!.Addresses.First()).Authority;

    public static WorkerConfig Configure(string bootstrapServers, ConnectorHarnessOptions options)
    {
        var properties = new Dictionary<string, string>
        {
            ["bootstrap.servers"] = bootstrapServers,
            ["group.id"] = "connect-cluster",
            ["listeners"] = "http://127.0.0.1:0",
            ["key.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["exactly.once.source.support"] = options.ExactlyOnce ? "enabled" : "disabled",
            ["offset.flush.interval.ms"] = "100",
            ["heartbeat.interval.ms"] = "50",
            ["consumer.heartbeat.interval.ms"] = "50",
            ["fetch.max.wait.ms"] = "25",
            ["consumer.fetch.max.wait.ms"] = "25",
            ["scheduled.rebalance.max.delay.ms"] = "0",
            ["offset.storage.partitions"] = "1",
            ["status.storage.partitions"] = "1",
        };
        foreach (var store in (string[])["offset", "config", "status"])
        {
            properties[$"{store}.storage.topic"] = $"connect-{store}";
            properties[$"{store}.storage.replication.factor"] = "1";
        }

        foreach (var (key, value) in options.WorkerProperties)
            properties[key] = value;
        return WorkerConfig.Distributed(properties);
    }

    public async Task StartAsync(string name, Func<Connector> create, ConnectorHarnessOptions options, HarnessLog log)
    {
        var environment = ClientEnvironment.ForProgram(log.CreateLoggers(name, _crashed.Token));
        environment = environment with { Transport = new CrashingTransport(environment.Transport, _crashed.Token), Time = new FreezingTime(_frozen.Token) };
        using var timeout = new CancellationTokenSource(options.Timeout, TimeProvider.System);
        _node = await ConnectNode.StartAsync(config, Catalog(create, options.Plugins), environment, timeout.Token);
    }

    public async Task CrashAsync()
    {
        await _crashed.CancelAsync();

        // The plugin's StopAsync may still need the clock.
        await monitor.ReleaseCrashedAsync();
        await _frozen.CancelAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_node is not null && !_crashed.IsCancellationRequested)
            await _node.DisposeAsync();
    }

    private PluginCatalog Catalog(Func<Connector> create, IReadOnlyList<Func<object>> factories)
    {
        var plugins = new PluginSet();
        var connector = create();
        plugins.Connectors.Add(
            new ConnectorPlugin(
                connector.GetType().FullName!,
                connector.Version,
                connector is SourceConnector,
                () => PluginProxies.Wrap(create(), monitor, _crashed.Token),
                []
            )
        );
        foreach (var factory in factories.Append(() => new MarkedRecords()))
        {
            var sample = factory();
            var name = sample.GetType().FullName!;
            if (sample is not (IConverter or IHeaderConverter or ITransformation or IPredicate))
                throw new ArgumentException($"{name} is not a converter, a header converter, a transform or a predicate.");
            if (sample is IConverter)
                plugins.Converters[name] = () => (IConverter)factory();
            if (sample is IHeaderConverter)
                plugins.HeaderConverters[name] = () => (IHeaderConverter)factory();
            if (sample is ITransformation)
                plugins.Transformations[name] = () => (ITransformation)factory();
            if (sample is IPredicate)
                plugins.Predicates[name] = () => (IPredicate)factory();
        }

        return new PluginCatalog().With(plugins);
    }

    private sealed class CrashingTransport(ITransport inner, CancellationToken crashed) : ITransport
    {
        private const string Reason = "The worker has crashed.";

        public async ValueTask<ITransportListener> ListenAsync(string host, int port)
        {
            var listener = await inner.ListenAsync(host, port);
            crashed.Register(() => _ = listener.DisposeAsync().AsTask());
            return listener;
        }

        public async ValueTask<ITransportConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken)
        {
            if (crashed.IsCancellationRequested)
                throw new TransportException(Reason);
            var connection = await inner.ConnectAsync(host, port, cancellationToken);
            crashed.Register(() => connection.Abort(Reason));
            return connection;
        }

        public ITransport WithBuffers(int? receiveBytes, int? sendBytes) => new CrashingTransport(inner.WithBuffers(receiveBytes, sendBytes), crashed);
    }

    private sealed class FreezingTime(CancellationToken frozen) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer? timer = null;
            return timer = base.CreateTimer(Tick, state, dueTime, period);

            void Tick(object? argument)
            {
                if (frozen.IsCancellationRequested)
                    timer?.Dispose();
                else
                    callback(argument);
            }
        }
    }
}
