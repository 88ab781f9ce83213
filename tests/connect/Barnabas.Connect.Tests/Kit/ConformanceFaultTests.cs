using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Barnabas.Connect.Testing;
using Settings = System.Collections.Generic.Dictionary<string, string>;

namespace Barnabas.Connect.Tests.Kit;

/// <summary>The conformance check accepts a correct connector, and rejects the same connector with one deliberate fault.</summary>
public sealed class ConformanceFaultTests : IDisposable
{
    private readonly ConcurrentQueue<string> _items = [];
    private readonly TaskCompletionSource _released = new();

    public void Dispose() => _released.SetResult();

    [Fact]
    public Task A_correct_source_passes() => CheckSourceAsync(Fault.None, new());

    [Fact]
    public Task A_correct_buffering_sink_passes() => CheckSinkAsync(Fault.None, new());

    [Theory]
    [InlineData(Fault.InvalidDefault, "The default of limit is invalid")]
    [InlineData(Fault.PlainTextPassword, "password must have the type Password")]
    [InlineData(Fault.TooManyTasks, "MemorySource.TaskConfigs returned 2 tasks for tasks.max=1")]
    [InlineData(Fault.StopNeedsStart, "MemorySourceTask.StopAsync threw after a start with an unreadable configuration")]
    [InlineData(Fault.IgnoresOffsets, "record-0001 was delivered again")]
    public Task A_faulty_source_fails(Fault fault, string message) => FailsAsync(message, CheckSourceAsync(fault, new()));

    [Theory]
    [InlineData(Fault.StartIgnoresCancellation, "MemorySourceTask.StartAsync .*did not return within 1000 ms of its cancellation")]
    [InlineData(Fault.PollIgnoresCancellation, "MemorySourceTask.PollAsync did not return within 1000 ms")]
    [InlineData(Fault.SlowStop, "MemorySourceTask.StopAsync did not return within 1000 ms")]
    public Task A_source_that_does_not_stop_promptly_fails(Fault fault, string message) =>
        FailsAsync(message, CheckSourceAsync(fault, new() { WorkerProperties = new Settings { ["task.shutdown.graceful.timeout.ms"] = "1000" } }));

    [Theory]
    [InlineData(Fault.SkipsAfterOffset, "Records were lost after a restart: record-")]
    [InlineData(Fault.RemovesBeforeStored, "Records were lost after a")]
    public Task A_source_that_loses_records_fails(Fault fault, string message) => FailsAsync(message, CheckSourceAsync(fault, new()));

    [Theory]
    [InlineData(Fault.FlushesOnlyOnStop, "Offsets were committed for records that are not stored")]
    [InlineData(Fault.RepeatsRecords, "Records were delivered more than once after the start")]
    public Task A_faulty_exactly_once_sink_fails(Fault fault, string message) => FailsAsync(message, CheckSinkAsync(fault, new() { ExactlyOnce = true }));

    [Fact]
    public Task A_sink_with_wrong_counts_fails() =>
        FailsAsync("reports 0 delivered", CheckSinkAsync(Fault.SkipsStoredRecords, new() { Timeout = TimeSpan.FromSeconds(8) }));

    private static async Task FailsAsync(string message, Task check)
    {
        var error = await Assert.ThrowsAsync<ConnectorTestException>(() => check);
        Assert.True(Regex.IsMatch(error.Message, message), error.ToString());
    }

    private Task CheckSourceAsync(Fault fault, ConnectorHarnessOptions harness) =>
        ConnectorConformance.CheckSourceAsync(
            () => new MemorySource(_items, fault, _released.Task),
            new()
            {
                // The configuration is valid only with the broker's address.
                Config = new Settings { ["limit"] = "unknown" },
                BootstrapConfig = servers => new Settings { ["limit"] = servers.Split(':')[1] },
                Topic = "items",
                Write = ids =>
                {
                    foreach (var id in ids)
                        _items.Enqueue(id);
                    return Task.CompletedTask;
                },
                UnresponsiveConfig = endpoint => new Settings { ["server"] = endpoint.ToString() },
                DeliveryTimeout = fault is Fault.SkipsAfterOffset or Fault.RemovesBeforeStored ? TimeSpan.FromSeconds(3) : TimeSpan.FromSeconds(60),
                Harness = harness,
            }
        );

    private Task CheckSinkAsync(Fault fault, ConnectorHarnessOptions harness) =>
        ConnectorConformance.CheckSinkAsync(
            () => new MemorySink(_items, fault),
            new()
            {
                Config = new Settings { ["topics"] = "items" },
                Read = () => Task.FromResult<IEnumerable<string>>(_items),
                Seeds = [TestSeeds.First],
                Harness = harness,
            }
        );
}
