using Barnabas.Connect.Tasks;
using Settings = System.Collections.Generic.Dictionary<string, string>;

namespace Barnabas.Connect.Tests.Contract;

/// <summary>The lifecycle in docs/connect-plugins.md that sources and sinks share. <see cref="CallRecorder"/> checks order, overlap and threads.</summary>
public sealed class LifecycleContractTests
{
    [Theory]
    [InlineData(PluginKind.Source)]
    [InlineData(PluginKind.ExactlyOnceSource)]
    [InlineData(PluginKind.Sink)]
    public Task Pause_keeps_the_task_instance_and_other_lifecycle_operations_recreate_it_after_a_final_commit(PluginKind kind)
    {
        var recorder = new CallRecorder(kind);
        return recorder.RunAsync(async connect =>
        {
            await recorder.DeliverAsync(connect, "created");
            await connect.PauseAsync();
            var polls = recorder.Named("Task.PollAsync").Count;
            await recorder.WriteAsync(connect, "paused");
            Assert.DoesNotContain("paused", await recorder.ReadAsync(connect));
            Assert.Equal(polls, recorder.Named("Task.PollAsync").Count);
            await connect.ResumeAsync();
            await recorder.WaitForDeliveryAsync(connect, "paused");
            Assert.Single(recorder.Named("Task.StartAsync"));

            await ReplacesAsync("reconfigured", () => connect.ConfigureAsync(new Settings(recorder.Config) { ["tasks.max"] = "2" }));
            await ReplacesAsync("restarted", connect.RestartAsync);
            await ReplacesAsync("moved", connect.RebalanceAsync);
            await ReplacesAsync("stopped", async () =>
            {
                await connect.StopAsync();
                await connect.ResumeAsync();
            });
            await ReplacesAsync("deleted", async () =>
            {
                await connect.DeleteAsync();
                await connect.ConfigureAsync(recorder.Config);
            });
            Assert.Equal(["created", "paused", "reconfigured", "restarted", "moved", "stopped", "deleted"], await recorder.ReadAsync(connect));

            async Task ReplacesAsync(string item, Func<Task> operation)
            {
                var before = recorder.Named("Task.StartAsync").Concat(recorder.Named("Connector.StartAsync")).ToList();
                await operation();
                await recorder.DeliverAsync(connect, item);
                Assert.All(before, start => Assert.True(start.Instance.IsStopped, $"{start} was not stopped when it was {item}"));
            }
        });
    }

    [Theory]
    [InlineData(PluginKind.Source, "Task.StartAsync")]
    [InlineData(PluginKind.Source, "Task.PollAsync")]
    [InlineData(PluginKind.ExactlyOnceSource, "Task.PollAsync")]
    [InlineData(PluginKind.Sink, "Task.StartAsync")]
    [InlineData(PluginKind.Sink, "Task.OpenAsync")]
    [InlineData(PluginKind.Sink, "Task.PutAsync")]
    public Task A_stop_cancels_a_waiting_task_call(PluginKind kind, string callback)
    {
        var recorder = new CallRecorder(kind);
        recorder.Once(call => call.Name == callback, call => Task.Delay(Timeout.Infinite, call.Token));
        return recorder.RunAsync(async connect =>
        {
            var call = await recorder.WaitForAsync(connect, callback);
            await connect.DeleteAsync();
            Assert.True(call.Instance.IsStopped);
        });
    }

    [Theory]
    [InlineData(PluginKind.Source)]
    [InlineData(PluginKind.ExactlyOnceSource)]
    [InlineData(PluginKind.Sink)]
    public Task An_abandoned_task_writes_no_records_or_offsets_or_status_and_is_stopped_when_its_blocked_call_returns(PluginKind kind)
    {
        var recorder = new CallRecorder(kind) { WorkerProperties = { ["task.shutdown.graceful.timeout.ms"] = "1000" } };
        var blocked = new TaskCompletionSource<Call>(TaskCreationOptions.RunContinuationsAsynchronously);
        var released = new TaskCompletionSource();
        recorder.Once(
            call => call.Name == "Task.PollAsync" || call is { Name: "Task.PutAsync", Argument: string[] and not [] },
            call =>
            {
                // Blocks the thread and ignores the token.
                blocked.SetResult(call);
                released.Task.Wait();
                return Task.CompletedTask;
            }
        );
        return recorder.RunAsync(async connect =>
        {
            await recorder.WriteAsync(connect, "late");
            await connect.WaitUntilAsync("the task blocks", () => blocked.Task.IsCompleted);
            var abandoned = (await blocked.Task).Instance;

            // A new instance does not start before the old one is abandoned.
            await connect.RestartAsync();
            await recorder.WaitForDeliveryAsync(connect, "late");
            await connect.StopAsync();
            await connect.ResetOffsetsAsync();

            released.SetResult();
            await connect.WaitUntilAsync("the abandoned task is stopped", () => abandoned.IsStopped);
            Assert.Empty(await connect.GetOffsetsAsync());
            Assert.Equal(["late"], await recorder.ReadAsync(connect));
            Assert.Empty(connect.Status!.Tasks);
            Assert.Equal(RunState.Stopped, connect.Status.Connector.State);
        });
    }
}
