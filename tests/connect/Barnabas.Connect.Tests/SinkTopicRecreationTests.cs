using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Tests.Support;
using static Barnabas.Connect.Tests.Support.SinkRig;

namespace Barnabas.Connect.Tests;

/// <summary>A sink's offsets of a deleted topic are never applied to a new topic with the same name.</summary>
public sealed class SinkTopicRecreationTests
{
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(GroupProtocol.Classic, 0)]
    [InlineData(GroupProtocol.Classic, 10)]
    [InlineData(GroupProtocol.Consumer, 0)]
    [InlineData(GroupProtocol.Consumer, 10)]
    public Task Stop_commits_offsets_only_for_topics_that_were_not_recreated(GroupProtocol protocol, int secondsUntilStop) =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(U0, 3);
            await rig.WriteAsync(T0, 1);
            var sink = rig.Start(
                new()
                {
                    Topics = ["t", "u"],
                    FlushInterval = Never,
                    Consumer = options => options with { GroupProtocol = protocol },
                }
            );
            await rig.UntilAsync(() => sink.Buffered.Count == 4);
            await RecreateAsync(rig, records: 0);
            await rig.AdvanceAsync(secondsUntilStop);
            await sink.StopWorkerAsync();
            Assert.Equal(1, (await rig.CommittedAsync(T0))?.Offset);
            Assert.Equal(0, (await rig.CommittedAsync(U0))?.Offset ?? 0);
        });

    [Theory]
    [InlineData("request")]
    [InlineData("rebalance")]
    [InlineData("stop")]
    public Task Sink_that_waits_for_a_retry_does_not_commit_to_the_new_topic(string trigger) =>
        RunAsync(async rig =>
        {
            static ConsumerOptions Eager(ConsumerOptions options) => options with { AssignmentStrategies = ["range"] };
            var sink = await StartAsync(
                rig,
                new()
                {
                    Topics = ["u"],
                    FlushInterval = Never,
                    Consumer = Eager,
                }
            );
            sink.On = (_, method) => method == "put" ? throw new RetriableException("busy") : Task.CompletedTask;
            await rig.WriteAsync(U0, 1);
            await rig.UntilAsync(() => sink.WaitsFor == "busy");
            await rig.AdvanceAsync(2);
            await RecreateAsync(rig, records: 5);
            if (trigger == "request")
                sink.Context.IsCommitRequested = true;
            else if (trigger == "rebalance")
                rig.Start(new() { Consumer = Eager });
            else
                await sink.StopWorkerAsync();
            await rig.UntilAsync(() => sink.Flushed.Count == 3);
            await rig.AdvanceAsync(2);
            Assert.Null(await rig.CommittedAsync(U0));
        });

    [Fact]
    public Task Failed_flush_rewinds_to_the_beginning_of_the_new_topic() =>
        RunAsync(async rig =>
        {
            var sink = await StartAsync(rig, new() { Topics = ["u"] });
            await rig.AwaitCommittedAsync(U0, 3);
            sink.Context.Pause(U0);
            await rig.AdvanceAsync(2);
            await RecreateAsync(rig, records: 5);
            sink.On = (_, method) => method == "flush" ? throw new IOException("disk full") : Task.CompletedTask;
            await rig.AdvanceAsync(3);
            sink.On = (_, _) => Task.CompletedTask;
            sink.Context.Resume(U0);
            await rig.AwaitCommittedAsync(U0, 5);
            Assert.Equal([0, 1, 2, 0, 1, 2, 3, 4], sink.FlushedOffsets(U0));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_partition_paused_since_assignment_reads_a_recreated_topic_from_the_beginning(bool seeks) =>
        RunAsync(async rig =>
        {
            await (await StartAsync(rig, new() { Topics = ["u"] })).StopWorkerAsync();
            var sink = rig.Start(
                new()
                {
                    Topics = ["u"],
                    On = (task, method) =>
                    {
                        if (method == "open")
                            task.Context.Pause(U0);
                        if (method == "open" && seeks)
                            task.Context.Seek(U0, 2);
                        return Task.CompletedTask;
                    },
                }
            );
            await rig.UntilAsync(() => sink.Calls.Contains("flush u-0"));
            await RecreateAsync(rig, records: 5);
            sink.Context.Resume(U0);
            await rig.AwaitCommittedAsync(U0, 5);
            Assert.Equal([0, 1, 2, 3, 4], sink.FlushedOffsets(U0));
        });

    [Fact]
    public Task Task_that_was_idle_during_the_recreation_resumes_at_the_committed_offset() =>
        RunAsync(async rig =>
        {
            static ConsumerOptions Incremental(ConsumerOptions options) => options with { GroupProtocol = GroupProtocol.Consumer };
            var owner = await StartAsync(rig, new() { Topics = ["u"], Consumer = Incremental });
            var idle = rig.Start(new() { Topics = ["u"], Consumer = Incremental });
            await rig.AdvanceAsync(10);
            await RecreateAsync(rig, records: 5);
            await rig.AwaitCommittedAsync(U0, 5);
            var (first, second) = owner.FlushedOffsets(U0).Contains(4) ? (owner, idle) : (idle, owner);
            var before = second.FlushedOffsets(U0).Count();
            await first.StopWorkerAsync();
            await rig.WriteAsync(U0, 1);
            await rig.AwaitCommittedAsync(U0, 6);
            Assert.Equal([5], second.FlushedOffsets(U0).Skip(before));
        });

    private static async Task<RecordingSink> StartAsync(SinkRig rig, RecordingSink sink)
    {
        await rig.WriteAsync(U0, 3);
        rig.Start(sink);
        await rig.UntilAsync(() => sink.Buffered.Count + sink.Flushed.Count == 3);
        return sink;
    }

    private static async Task RecreateAsync(SinkRig rig, int records)
    {
        Assert.True((await rig.Admin.DeleteTopicsAsync(["u"]))["u"].IsSuccess);
        Assert.True((await rig.Admin.CreateTopicsAsync([new NewTopic { Name = "u" }]))["u"].IsSuccess);
        await rig.WriteAsync(U0, records);
    }
}
