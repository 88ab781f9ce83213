using System.Collections.Concurrent;
using System.Data.Common;
using System.Net;
using System.Net.Sockets;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Source;
using Barnabas.Connect.Mqtt.Sink;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Tests;

/// <summary>The built-in connectors with a server that refuses connections or never responds.</summary>
public sealed class UnresponsiveServerTests : IDisposable
{
    private readonly Socket _server = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly CancellationTokenSource _cancel = new();
    private readonly ConcurrentQueue<string?> _reasons = [];
    private readonly TaskCompletionSource<Exception> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // A bound socket refuses connections until it listens. After that, the kernel accepts them and nothing responds.
    public UnresponsiveServerTests() => _server.Bind(new IPEndPoint(IPAddress.Loopback, 0));

    private ConnectorContext Context =>
        new()
        {
            Name = "c",
            RequestTaskReconfiguration = () => { },
            Fail = _failure.SetResult,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
            WaitsFor = _reasons.Enqueue,
        };

    [Theory]
    [InlineData(false, "cannot be reached")]
    [InlineData(true, "does not respond")]
    public async Task The_JDBC_source_reports_an_unresponsive_database_and_StartAsync_can_be_cancelled(bool isListening, string reason)
    {
        if (isListening)
            _server.Listen();
        var connector = new JdbcSourceConnector();
        var configs = SourceConfig($"jdbc:postgresql://{_server.LocalEndPoint}/db?user=u&connectTimeout=0");
        await CancelWhenWaitingAsync(connector.StartAsync(Context, configs, _cancel.Token), reason);
        await connector.StopAsync();
    }

    [Fact]
    public async Task The_MQTT_sink_reports_an_unresponsive_server_and_StartAsync_can_be_cancelled()
    {
        _server.Listen();
        var task = new MqttSinkTask();
        var context = new SinkTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Errants = null,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
            WaitsFor = _reasons.Enqueue,
        };
        var configs = new Dictionary<string, string> { ["mqtt.server.uri"] = $"tcp://{_server.LocalEndPoint}" };
        await CancelWhenWaitingAsync(task.StartAsync(context, configs, _cancel.Token), "does not respond");
        await task.StopAsync();
    }

    [Fact]
    public async Task The_JDBC_table_monitor_survives_a_driver_timeout_and_fails_the_connector_on_an_unexpected_exception()
    {
        var unexpected = new InvalidCastException();
        var connector = new JdbcSourceConnector();
        connector.UseExtensions([new FailingDialect(null, new TaskCanceledException("driver timeout"), unexpected)]);
        await connector.StartAsync(Context, SourceConfig("jdbc:failing:"), _cancel.Token);
        Assert.Same(unexpected, await _failure.Task);
        Assert.Contains("The list of tables cannot be read: driver timeout", _reasons);
        await connector.StopAsync();
    }

    [Fact]
    public async Task The_JDBC_source_task_reports_a_slow_query_until_it_ends()
    {
        var columns = new TaskCompletionSource<IReadOnlyList<ColumnDefinition>>();
        var task = new JdbcSourceTask { Dialects = [new FailingDialect([null]) { Columns = columns.Task }] };
        var context = new SourceTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Offsets = new Stores.OffsetReader("c", new Stores.FileOffsetStore("unused"), _ => { }, TimeProvider.System, _cancel.Token),
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
            WaitsFor = _reasons.Enqueue,
        };
        var configs = SourceConfig("jdbc:failing:");
        configs[JdbcSourceConfig.TablesKey] = "orders";
        await task.StartAsync(context, configs, _cancel.Token);
        var polling = task.PollAsync(_cancel.Token).AsTask();
        await SourceTaskRig.UntilAsync("the query is reported", () => _reasons.LastOrDefault()?.Contains("orders", StringComparison.Ordinal) == true);
        columns.SetException(new IOException("The connection was reset."));
        await Assert.ThrowsAsync<Errors.RetriableException>(() => polling);
        Assert.Null(_reasons.Last());
        await task.StopAsync();
    }

    public void Dispose()
    {
        _server.Dispose();
        _cancel.Dispose();
    }

    private static Dictionary<string, string> SourceConfig(string url) =>
        new()
        {
            ["connection.url"] = url,
            ["connection.backoff.ms"] = "3600000",
            ["table.poll.interval.ms"] = "1",
            ["mode"] = "bulk",
            ["topic.prefix"] = "",
        };

    private async Task CancelWhenWaitingAsync(Task starting, string reason)
    {
        await TestWorker.AwaitAsync($"the start reports '{reason}'", () => Task.FromResult(starting.IsCompleted || !_reasons.IsEmpty));
        if (starting.IsCompleted)
            await starting;
        Assert.Contains(reason, _reasons.First(), StringComparison.Ordinal);
        await _cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
    }

    /// <summary>An empty SQLite database whose connection attempts fail as listed.</summary>
    private sealed class FailingDialect(params Exception?[] failures) : IDatabaseDialectProvider, IDatabaseDialect
    {
        private readonly IDatabaseDialect _inner = new SqliteDialect(":memory:", isQuoting: true, TimeZoneInfo.Utc);
        private int _attempts;

        public Task<IReadOnlyList<ColumnDefinition>>? Columns { get; init; }

        public string Name => "Failing";

        public IReadOnlyList<string> UrlPrefixes => ["jdbc:failing:"];

        public string Place => _inner.Place;

        public ISourceDialect Source => _inner.Source;

        public ISinkDialect Sink => _inner.Sink;

        public IDatabaseDialect Create(DialectSettings settings) => this;

        public Task<DbConnection> OpenAsync(CancellationToken cancellationToken) =>
            failures[_attempts++] is { } failure ? throw failure : _inner.OpenAsync(cancellationToken);

        public string Quote(string identifier) => _inner.Quote(identifier);

        public string Quote(TableId table) => _inner.Quote(table);

        public string AddParameter(DbCommand command, object value) => _inner.AddParameter(command, value);

        public Task<IReadOnlyList<TableId>> TablesAsync(
            DbConnection connection,
            string? schemaPattern,
            IReadOnlyList<string> types,
            CancellationToken cancellationToken
        ) => _inner.TablesAsync(connection, schemaPattern, types, cancellationToken);

        public Task<IReadOnlyList<ColumnDefinition>> ColumnsAsync(DbConnection connection, TableId table, CancellationToken cancellationToken) =>
            Columns ?? _inner.ColumnsAsync(connection, table, cancellationToken);
    }
}
