using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tests.Contract;

/// <summary>The guarantees that are specific to source tasks or to sink tasks.</summary>
public sealed class TaskContractTests
{
    private const string Never = "3600000";

    [Theory]
    [InlineData(PluginKind.Source)]
    [InlineData(PluginKind.ExactlyOnceSource)]
    public Task CommitRecordAsync_reports_each_record_offset_before_CommitAsync_is_called(PluginKind kind)
    {
        var recorder = new CallRecorder(kind) { WorkerProperties = { ["offset.flush.interval.ms"] = Never } };
        foreach (var item in (string[])["a", "b", "c"])
            recorder.Items.Enqueue(item);
        return recorder.RunAsync(async connect =>
        {
            var records = await connect.ReadAsync(CallRecorder.Topic, 3);
            await connect.StopAsync();
            var calls = recorder.Named("Task.StartAsync")[0].Instance.Calls.Where(call => call.Name != "Task.PollAsync").ToList();
            Assert.Equal(
                ["Task.StartAsync", "Task.CommitRecordAsync", "Task.CommitRecordAsync", "Task.CommitRecordAsync", "Task.CommitAsync"],
                calls.Take(5).Select(call => call.Name)
            );
            Assert.Equal(records.Select(record => new RecordPlace(record.Topic, 0, record.Offset)), calls[1..4].Select(call => (RecordPlace)call.Argument!));
            Assert.Equal(3L, Assert.Single(await connect.GetOffsetsAsync()).Value!["next"]);
        });
    }

    [Theory]
    [InlineData(PluginKind.Source)]
    [InlineData(PluginKind.ExactlyOnceSource)]
    public Task The_offset_of_a_poll_is_not_committed_if_one_of_its_records_is_not_stored(PluginKind kind)
    {
        var recorder = new CallRecorder(kind) { Config = { ["producer.override.max.request.size"] = "1000" } };
        foreach (var item in (string[])["small", new string('x', 2000)])
            recorder.Items.Enqueue(item);
        return recorder.RunAsync(async connect =>
        {
            await connect.WaitForStateAsync(RunState.Failed);
            await connect.StopAsync();
            Assert.Empty(await connect.GetOffsetsAsync());
        });
    }

    [Fact]
    public Task An_idle_sink_task_still_receives_PreCommitAsync_calls_and_empty_PutAsync_calls()
    {
        var recorder = new CallRecorder(PluginKind.Sink);
        return recorder.RunAsync(async connect =>
        {
            await recorder.WaitForAsync(connect, "Task.PreCommitAsync", 2);
            Assert.Empty((string[])(await recorder.WaitForAsync(connect, "Task.PutAsync")).Argument!);
        });
    }

    [Fact]
    public Task A_stop_calls_PreCommitAsync_then_CloseAsync_then_StopAsync()
    {
        var recorder = new CallRecorder(PluginKind.Sink) { WorkerProperties = { ["offset.flush.interval.ms"] = Never } };
        return recorder.RunAsync(async connect =>
        {
            await recorder.WriteAsync(connect, "item");
            await connect.WaitUntilAsync("the record is put", () => IsPut(recorder, "item", 1));
            await connect.StopAsync();
            var calls = recorder.Named("Task.StartAsync")[0].Instance.Calls.Select(call => call.Name);
            Assert.Equal(["Task.PreCommitAsync", "Task.CloseAsync", "Task.StopAsync"], calls.TakeLast(3));
            Assert.Equal(["item"], recorder.Items);
            Assert.Contains(await connect.GetOffsetsAsync(), offset => Equals(offset.Value!["kafka_offset"], 1L));
        });
    }

    [Fact]
    public Task Lost_partitions_are_closed_without_a_commit_and_their_records_are_redelivered()
    {
        var recorder = new CallRecorder(PluginKind.Sink) { WorkerProperties = { ["offset.flush.interval.ms"] = Never } };
        return recorder.RunAsync(async connect =>
        {
            await recorder.WriteAsync(connect, "item");
            await connect.WaitUntilAsync("the record is put", () => IsPut(recorder, "item", 1));
            await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [connect.BootstrapServers] }, ClientEnvironment.ForProgram());
            await admin.RemoveMembersFromGroupAsync("connect-test", null);
            await connect.WaitUntilAsync("the record is put again", () => IsPut(recorder, "item", 2));
            Assert.Single(recorder.Named("Task.CloseAsync"));
            Assert.Empty(recorder.Named("Task.PreCommitAsync"));
        });
    }

    [Fact]
    public Task A_failed_PreCommitAsync_rewinds_to_the_last_commit()
    {
        var recorder = new CallRecorder(PluginKind.Sink);
        recorder.Once(call => call is { Name: "Task.PreCommitAsync", Argument: string[] and not [] }, _ => throw new TaskCanceledException("Timed out."));
        return recorder.RunAsync(async connect =>
        {
            await recorder.DeliverAsync(connect, "item");
            Assert.True(IsPut(recorder, "item", 2));
            Assert.Single(recorder.Named("Task.StartAsync"));
        });
    }

    [Fact]
    public Task A_sink_can_seek_and_pause_in_OpenAsync_and_resume_from_another_thread()
    {
        var recorder = new CallRecorder(PluginKind.Sink);
        TopicPartition first = new(CallRecorder.Topic, 0),
            second = new(CallRecorder.Topic, 1);
        SinkTaskContext Context() => (SinkTaskContext)recorder.Named("Task.StartAsync")[0].Argument!;
        recorder.Once(
            call => call.Name == "Task.OpenAsync",
            _ =>
            {
                Context().Pause(first);
                Context().Seek(first, 1);
                return Task.CompletedTask;
            }
        );
        return recorder.RunAsync(async connect =>
        {
            await connect.ProduceAsync(Record(first, "skipped"u8), Record(first, "held"u8));
            await connect.ProduceAsync(Record(second, "free"u8));
            await recorder.WaitForDeliveryAsync(connect, "free");
            Assert.Equal(["free"], recorder.Items);
            Assert.Equal(2, Context().Assignment.Count);

            Context().Resume(first);
            await recorder.WaitForDeliveryAsync(connect, "held");
            Assert.Equal(["free", "held"], recorder.Items);
        });
    }

    private static ProducerRecord<byte[]?, byte[]?> Record(TopicPartition partition, ReadOnlySpan<byte> value) =>
        new(partition.Topic, null, value.ToArray()) { Partition = partition.Partition };

    private static bool IsPut(CallRecorder recorder, string item, int times) =>
        recorder.Named("Task.PutAsync").Count(call => call.HasEnded && ((string[])call.Argument!).Contains(item)) >= times;
}
