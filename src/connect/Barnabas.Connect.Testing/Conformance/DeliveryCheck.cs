using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Testing.Conformance;

/// <summary>Sends numbered records through a connector while it is paused, restarted, stopped, moved, reconfigured and crashed.</summary>
internal abstract partial class DeliveryCheck(ConnectorHarness harness, ConformanceOptions options) : IAsyncDisposable
{
    private const int BatchSize = 6;

    private readonly List<string> _written = [];
    private Dictionary<string, int> _delivered = [];

    protected ConnectorHarness Harness => harness;

    /// <exception cref="ConnectorTestException">The connector breaks a rule.</exception>
    public async Task RunAsync(Dictionary<string, string> config)
    {
        await PrepareAsync();
        await ConfigureAsync(config);
        await WriteBatchAsync();
        await WaitForDeliveryAsync("the start");
        await CheckAsync("a pause", harness.PauseAsync, harness.ResumeAsync);
        await CheckAsync("a restart", harness.RestartAsync);
        await CheckAsync("a stop", harness.StopAsync, harness.ResumeAsync);

        // Two graceful stops have committed the first record's offset by now.
        var copiesOfFirst = _delivered[_written[0]];
        await CheckAsync("a rebalance", harness.RebalanceAsync);
        await CheckAsync("a crash", CrashWithBatchInFlightAsync);
        config = new Dictionary<string, string>(config) { ["tasks.max"] = config["tasks.max"] == "1" ? "2" : "1" };
        await CheckAsync("a change of tasks.max", () => ConfigureAsync(config));
        if (_delivered[_written[0]] > copiesOfFirst)
            throw harness.Failure($"{_written[0]} was delivered again long after its offset was committed. A task must resume from its committed offsets.");
        await CheckFailureModelAsync(config);
        if (options.UnresponsiveConfig is null)
        {
            await harness.DeleteAsync();
            return;
        }

        using var server = new UnresponsiveServer();
        await harness.ConfigureAsync(server.Redirect(config, options.UnresponsiveConfig));
        await harness.WaitUntilAsync("the connector connects to the endpoint of UnresponsiveConfig", async () =>
        {
            if (!server.HasClient)
                await ProvokeConnectionAsync();
            return server.HasClient;
        });
        await harness.DeleteAsync();
    }

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected abstract Task PrepareAsync();

    /// <summary>Writes records to the connector's input.</summary>
    public abstract Task WriteAsync(IReadOnlyList<string> ids);

    /// <summary>Counts the copies of each ID in the connector's output.</summary>
    public abstract Task<Dictionary<string, int>> ReadAsync();

    /// <summary>Checks the handling of a bad record, and leaves the connector running.</summary>
    protected virtual Task CheckBadRecordAsync(Dictionary<string, string> config) => Task.CompletedTask;

    /// <summary>Triggers a connection attempt in a connector that connects only on demand.</summary>
    protected virtual Task ProvokeConnectionAsync() => Task.CompletedTask;

    public Task WriteBatchAsync() => WriteAsync(NextBatch());

    /// <summary>Returns the IDs of valid records, which the caller must write.</summary>
    public List<string> NextBatch()
    {
        List<string> ids = [.. Enumerable.Range(_written.Count + 1, BatchSize).Select(id => string.Create(CultureInfo.InvariantCulture, $"record-{id:D4}"))];
        _written.AddRange(ids);
        return ids;
    }

    protected static Dictionary<string, int> CountIds(IEnumerable<string> texts) =>
        texts.SelectMany(text => Id().Matches(text)).CountBy(match => match.Value).ToDictionary();

    protected static string List(IEnumerable<string> ids) => string.Join(", ", ids);

    [GeneratedRegex("record-[0-9]{4}")]
    private static partial Regex Id();

    private async Task CheckFailureModelAsync(Dictionary<string, string> config)
    {
        var tolerant = new Dictionary<string, string>(config) { ["errors.tolerance"] = "all" };
        if (options.Seeds.Count > 0)
        {
            // Its sequences include the outage and the disruption.
            await new AccountingCheck(this, harness, options, config).RunAsync();
        }
        else
        {
            if (options.ChecksOutage)
                await CheckOutageAsync(tolerant, config);
            if (options.Disrupt is not null)
            {
                await ConfigureAsync(tolerant);
                await CheckDisruptionAsync();
            }
        }
        await CheckBadRecordAsync(config);
    }

    public async Task CheckOutageAsync(Dictionary<string, string> tolerant, Dictionary<string, string> config)
    {
        var redirect = options.UnresponsiveConfig ?? throw new ArgumentException("ChecksOutage needs UnresponsiveConfig.", nameof(config));
        // Connections to a port that is bound but not listening are refused.
        using var port = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        port.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var refused = new Dictionary<string, string>(tolerant);
        foreach (var (key, value) in redirect((IPEndPoint)port.LocalEndPoint!))
            refused[key] = value;
        await harness.StopAsync();
        await harness.ConfigureAsync(refused);
        await harness.ResumeWithoutWaitingAsync();
        await WriteBatchAsync();
        await WaitForReasonAsync("an outage");
        await ConfigureAsync(config);
        await WaitForDeliveryAsync("an outage");
    }

    public async Task CheckDisruptionAsync()
    {
        var restore = await options.Disrupt!();
        await ProvokeConnectionAsync();
        await WaitForReasonAsync("the disruption");
        await restore();
        await WriteBatchAsync();
        await WaitForDeliveryAsync("the disruption");
    }

    public Task WaitForReasonAsync(string failure) =>
        harness.WaitUntilAsync($"the status shows the reason for {failure}, which a RetriableException or WaitsFor reports", () =>
            harness.Status is { } status && status.Tasks.Values.Append(status.Connector).Any(part => part.Waiting is not null)
        );

    public async Task ConfigureAsync(Dictionary<string, string> config)
    {
        await harness.ConfigureAsync(config);
        await harness.WaitForStateAsync(RunState.Running);
    }

    // One batch races with the disruption. The other arrives after it, or before the recovery if the connector needs one.
    private async Task CheckAsync(string disruption, Func<Task> disrupt, Func<Task>? recover = null)
    {
        await WriteBatchAsync();
        await disrupt();
        await WriteBatchAsync();
        if (recover is not null)
            await recover();
        await WaitForDeliveryAsync(disruption);
    }

    // The worst moment for a crash: a source has returned records that are not in Kafka, or a sink has accepted records that are not flushed.
    private async Task CrashWithBatchInFlightAsync()
    {
        var held = harness.Monitor.HoldNextBatch();
        await WriteBatchAsync();
        await harness.WaitUntilAsync("a task handles the records before the crash", () => held.IsCompleted);
        await harness.CrashAsync();
    }

    public async Task WaitForDeliveryAsync(string disruption)
    {
        var start = TimeProvider.System.GetTimestamp();
        await harness.WaitAsync(
            () => $"all records are delivered after {disruption}",
            async () =>
            {
                var isLate = TimeProvider.System.GetElapsedTime(start) > options.DeliveryTimeout;
                _delivered = await ReadAsync();
                if (_written.FindAll(id => !_delivered.ContainsKey(id)) is not { Count: > 0 } missing)
                    return true;
                if (!isLate)
                    return false;
                throw harness.Failure($"Records were lost after {disruption}: {List(missing)}. They were not delivered within {options.DeliveryTimeout}.");
            },
            failsFast: true,
            extraTime: options.DeliveryTimeout
        );
        if (options.Harness.ExactlyOnce && _written.FindAll(id => _delivered[id] > 1) is { Count: > 0 } duplicates)
            throw harness.Failure($"Records were delivered more than once after {disruption}: {List(duplicates)}.");
    }
}
