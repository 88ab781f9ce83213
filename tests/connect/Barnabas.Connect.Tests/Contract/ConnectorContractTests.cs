using Barnabas.Connect.Errors;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Settings = System.Collections.Generic.Dictionary<string, string>;

namespace Barnabas.Connect.Tests.Contract;

/// <summary>The callbacks and the context of a connector.</summary>
public sealed class ConnectorContractTests
{
    private readonly CallRecorder _recorder = new(PluginKind.Source);

    [Fact]
    public Task A_blocked_StartAsync_is_cancelled_by_reconfiguration_revocation_stop_deletion_and_shutdown()
    {
        _recorder.Behavior = call => call.Name == "Connector.StartAsync" ? Task.Delay(Timeout.Infinite, call.Token) : Task.CompletedTask;
        return _recorder.RunAsync(async connect =>
        {
            await CancelsAsync(() => connect.ConfigureAsync(new Settings { ["tasks.max"] = "2" }));
            await CancelsAsync(connect.DeleteAsync);
            await connect.ConfigureAsync(_recorder.Config);
            await CancelsAsync(connect.StopAsync);
            await connect.DeleteAsync();
            await connect.ConfigureAsync(_recorder.Config);

            // The new worker's start succeeds, so that the rebalance completes.
            await CancelsAsync(() =>
            {
                _recorder.Behavior = _ => Task.CompletedTask;
                return connect.RebalanceAsync();
            });
            _recorder.Once(call => call.Name == "Connector.StartAsync", call => Task.Delay(Timeout.Infinite, call.Token));
            await connect.ConfigureAsync(new Settings { ["tasks.max"] = "3" });
            await WaitingStartAsync();

            async Task CancelsAsync(Func<Task> operation)
            {
                var start = await WaitingStartAsync();
                await operation();
                await connect.WaitUntilAsync("the connector is stopped", () => start.Instance.IsStopped);
                Assert.True(start.Token.IsCancellationRequested);
            }

            async Task<Call> WaitingStartAsync()
            {
                Call? start = null;
                await connect.WaitUntilAsync("a start waits", () => (start = _recorder.Named("Connector.StartAsync").Find(call => !call.HasEnded)) is not null);
                return start!;
            }
        });
    }

    [Fact]
    public Task A_source_task_sets_and_clears_the_progress_in_its_status() =>
        _recorder.RunAsync(async connect =>
        {
            await _recorder.DeliverAsync(connect, "item");
            var context = (SourceTaskContext)Assert.Single(_recorder.Named("Task.StartAsync")).Argument!;
            context.ReportsProgress("3 rows");
            await connect.WaitUntilAsync("the progress is shown", () => connect.Status!.Tasks.GetValueOrDefault(0) is { Progress: "3 rows", Waiting: null });
            context.ReportsProgress(null);
            await connect.WaitUntilAsync("the progress is cleared", () => connect.Status!.Tasks[0].Progress is null);
        });

    [Fact]
    public Task ConnectorContext_supports_RequestTaskReconfiguration_WaitsFor_and_Fail_from_any_thread() =>
        _recorder.RunAsync(async connect =>
        {
            await connect.WaitForStateAsync(RunState.Running);
            var context = (ConnectorContext)Assert.Single(_recorder.Named("Connector.StartAsync")).Argument!;
            var calls = _recorder.Named("Connector.TaskConfigs").Count;
            context.RequestTaskReconfiguration();
            await _recorder.WaitForAsync(connect, "Connector.TaskConfigs", calls + 1);

            context.WaitsFor("the database");
            await connect.WaitUntilAsync("the status shows the wait", () => connect.Status!.Connector.Waiting?.Reason == "the database");
            await _recorder.DeliverAsync(connect, "item");
            Assert.Single(_recorder.Named("Task.StartAsync"));

            context.Fail(new ConnectException("The database is gone."));
            Assert.Contains("The database is gone.", (await connect.WaitForStateAsync(RunState.Failed)).Connector.Trace, StringComparison.Ordinal);
        });

    [Fact]
    public Task An_exception_from_TaskConfigs_is_logged_and_the_call_is_retried()
    {
        _recorder.Once(call => call.Name == "Connector.TaskConfigs", _ => throw new TaskCanceledException("The request timed out."));
        return _recorder.RunAsync(async connect =>
        {
            await connect.WaitUntilAsync("the failure is logged", () => connect.Log.Contains("The request timed out.", StringComparison.Ordinal));
            await connect.WaitUntilAsync("the retry succeeds", () => connect.Status?.Connector.State == RunState.Running && connect.Status.Tasks.Count == 1);
            await _recorder.DeliverAsync(connect, "item");
        });
    }

    [Fact]
    public Task An_exception_from_validation_or_AlterOffsets_rejects_the_request_and_changes_nothing() =>
        _recorder.RunAsync(async connect =>
        {
            await _recorder.DeliverAsync(connect, "item");
            _recorder.Behavior = call =>
                call.Name is "Connector.ValidateTogether" or "Connector.AlterOffsets" ? throw new ConnectException("No.") : Task.CompletedTask;
            await Assert.ThrowsAnyAsync<ConnectException>(() => connect.ConfigureAsync(new Settings { ["tasks.max"] = "2" }));
            Assert.Single(_recorder.Named("Connector.StartAsync"));

            await connect.StopAsync();
            await Assert.ThrowsAnyAsync<ConnectException>(() => connect.AlterOffsetAsync(RecordedSource.Partition, null));
            Assert.Single(await connect.GetOffsetsAsync());
            var unstarted = _recorder.Calls.Where(call => call.Name is "Connector.ValidateTogether" or "Connector.AlterOffsets" or "Connector.NewTask");
            Assert.All(unstarted, call => Assert.DoesNotContain(call.Instance.Calls, other => other.Name == "Connector.StartAsync"));
        });
}
