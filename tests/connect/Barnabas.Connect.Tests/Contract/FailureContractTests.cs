using Barnabas.Connect.Errors;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Tests.Contract;

/// <summary>The effect of an exception from each callback.</summary>
public sealed class FailureContractTests
{
    private const string Reason = "The request timed out.";

    [Theory]
    [InlineData(PluginKind.Source, "Connector.StartAsync")]
    [InlineData(PluginKind.Source, "Connector.NewTask")]
    [InlineData(PluginKind.Source, "Task.StartAsync")]
    [InlineData(PluginKind.Source, "Task.PollAsync")]
    [InlineData(PluginKind.ExactlyOnceSource, "Task.PollAsync")]
    [InlineData(PluginKind.Sink, "Task.StartAsync")]
    [InlineData(PluginKind.Sink, "Task.OpenAsync")]
    [InlineData(PluginKind.Sink, "Task.PutAsync")]
    public Task A_cancellation_not_caused_by_the_worker_fails_the_instance_and_a_restart_recovers(PluginKind kind, string callback)
    {
        var recorder = new CallRecorder(kind);
        recorder.Once(call => call.Name == callback, _ => throw new TaskCanceledException(Reason));
        return recorder.RunAsync(async connect =>
        {
            await recorder.WriteAsync(connect, "item");
            var status = await connect.WaitForStateAsync(RunState.Failed);
            Assert.Contains(Reason, (callback == "Connector.StartAsync" ? status.Connector : status.Tasks[0]).Trace, StringComparison.Ordinal);
            await connect.RestartAsync();
            await recorder.WaitForDeliveryAsync(connect, "item");
        });
    }

    [Theory]
    [InlineData(PluginKind.Source, "Task.CommitRecordAsync")]
    [InlineData(PluginKind.Source, "Task.CommitAsync")]
    [InlineData(PluginKind.ExactlyOnceSource, "Task.CommitRecordAsync")]
    [InlineData(PluginKind.ExactlyOnceSource, "Task.CommitAsync")]
    public Task A_failed_commit_callback_is_logged_and_the_source_continues(PluginKind kind, string callback)
    {
        var recorder = new CallRecorder(kind);
        recorder.Once(call => call.Name == callback, _ => throw new TaskCanceledException(Reason));
        return recorder.RunAsync(async connect =>
        {
            await recorder.DeliverAsync(connect, "before");
            await connect.WaitUntilAsync("the failure is logged", () => connect.Log.Contains(Reason, StringComparison.Ordinal));
            await recorder.DeliverAsync(connect, "after");
            Assert.Single(recorder.Named("Task.StartAsync"));
        });
    }

    [Theory]
    [InlineData(PluginKind.Source, "Connector.StopAsync")]
    [InlineData(PluginKind.Source, "Task.StopAsync")]
    [InlineData(PluginKind.Sink, "Task.CloseAsync")]
    public Task A_failure_during_a_stop_is_logged_and_the_stop_completes(PluginKind kind, string callback)
    {
        var recorder = new CallRecorder(kind);
        recorder.Once(call => call.Name == callback, _ => throw new TaskCanceledException(Reason));
        return recorder.RunAsync(async connect =>
        {
            await recorder.DeliverAsync(connect, "before");
            await connect.RestartAsync();
            await recorder.DeliverAsync(connect, "after");
            Assert.Contains(Reason, connect.Log, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(PluginKind.Source)]
    [InlineData(PluginKind.Sink)]
    public Task A_retriable_failure_shows_in_the_status_and_the_call_is_repeated(PluginKind kind)
    {
        var recorder = new CallRecorder(kind);
        var recovered = new TaskCompletionSource();
        recorder.Behavior = call =>
        {
            if (call.Argument is Sdk.SinkTaskContext context)
                context.RetryDelay = TimeSpan.FromMilliseconds(10);
            var hasWork = call.Name == "Task.PollAsync" || call is { Name: "Task.PutAsync", Argument: string[] and not [] };
            return hasWork && !recovered.Task.IsCompleted ? throw new RetriableException(Reason) : Task.CompletedTask;
        };
        return recorder.RunAsync(async connect =>
        {
            await recorder.WriteAsync(connect, "item");
            await connect.WaitUntilAsync("the status shows the failure", () => connect.Status?.Tasks.GetValueOrDefault(0)?.Waiting?.Reason == Reason);
            recovered.SetResult();
            await recorder.WaitForDeliveryAsync(connect, "item");
            Assert.Single(recorder.Named("Task.StartAsync"));
        });
    }
}
