using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Tests.Consumer.Reading;

/// <summary>The contract in the default mode, and the cases that need lock renewal and record limits.</summary>
public sealed class ShareReadAllTests() : ShareReadAllContract(ShareAcknowledgementMode.Implicit)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task Short_lived_consumers_do_not_exhaust_the_deliveries_of_jobs_that_they_never_reach(int nodes) =>
        RunAsync(
            60,
            async queue =>
            {
                for (var run = 0; run < 12; run++)
                {
                    await using var worker = NewWorker(queue);
                    using var stop = new CancellationTokenSource();
                    await using var loop = worker.ReadAllAsync(stop.Token).GetAsyncEnumerator();
                    Assert.True(await loop.MoveNextAsync());
                    await queue.DelayAsync(2);
                    queue.Finished.Add(loop.Current);
                    await stop.CancelLaterAsync();
                    await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop.MoveNextAsync().AsTask());
                }

                await using var last = NewWorker(queue);
                await queue.DrainAsync(last);
            },
            nodes
        );

    [Fact]
    public Task Job_that_ends_each_consumer_is_the_only_one_that_is_archived() => JobQueue.RunAsync(300, async queue =>
        {
            const int Poison = 250;
            for (var delivery = 1; delivery <= 5; delivery++)
            {
                await using var worker = NewWorker(queue);
                await foreach (var job in worker.ReadAllAsync(default))
                {
                    if (job == Poison)
                        break;
                    queue.Finished.Add(job);
                }
            }

            await using var last = NewWorker(queue);
            await queue.DrainAsync(last);
            Assert.Equal(queue.AllJobs.Except([Poison]), queue.Finished.Order());
        });

    [Fact]
    public Task Job_that_outlasts_the_lock_is_not_delivered_to_another_member() => RunAsync(10, async queue =>
        {
            await using var first = NewWorker(queue);
            await using var second = NewWorker(queue);
            await Task.WhenAll(queue.DrainAsync(first, SecondsOf), queue.DrainAsync(second, SecondsOf));

            static double SecondsOf(int job) => job == 4 ? 45 : 0;
        });

    [Fact]
    public Task Job_that_exceeds_the_poll_interval_is_delivered_to_another_member() => JobQueue.RunAsync(1, async queue =>
        {
            await using var hung = NewConsumer(queue, queue.Options with { MaxPollInterval = TimeSpan.FromSeconds(20) });
            await using var loop = hung.ReadAllAsync().GetAsyncEnumerator();
            Assert.True(await loop.MoveNextAsync());
            await using var other = NewWorker(queue);
            await queue.DrainAsync(other);
            queue.AssertEachJobFinishedOnce();
        });

    [Fact]
    public Task Poll_in_the_body_does_not_accept_the_current_job() => JobQueue.RunAsync(1, async queue =>
        {
            await using var consumer = NewConsumer(queue, queue.Options);
            await foreach (var _ in consumer.ReadAllAsync())
            {
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
                break;
            }

            Assert.Equal(2, Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(5))).DeliveryCount);
        });

    [Fact]
    public Task Explicit_mode_allows_deferred_acknowledgements_and_throws_if_they_never_come() => JobQueue.RunAsync(5, async queue =>
        {
            await using var consumer = NewConsumer(queue, queue.Options with { ShareAcknowledgementMode = ShareAcknowledgementMode.Explicit });
            List<ShareConsumeResult<int, int>> jobs = [];
            await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            {
                await foreach (var job in consumer.ReadAllAsync())
                    jobs.Add(job);
            });
            Assert.Equal(queue.AllJobs, jobs.Select(job => job.Record.Value));
            jobs.ForEach(job => consumer.Acknowledge(job));
            Assert.Null(Assert.Single(await consumer.CommitAsync()).Value);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Cancellation_during_asynchronous_deserialization_loses_no_record(bool isPoll) => JobQueue.RunAsync(5, async queue =>
        {
            await using var consumer = new ShareConsumer<int, int>(queue.Options, null, new SlowDeserializer(queue), queue.Simulation.Environment);
            consumer.Subscribe(JobQueue.Topic);
            using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(11), queue.Simulation.Time);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
            {
                if (isPoll)
                    await consumer.PollAsync(Timeout.InfiniteTimeSpan, stop.Token);
                await foreach (var job in consumer.ReadAllAsync(stop.Token))
                    queue.Finished.Add(job.Record.Value);
            });
            await foreach (var job in consumer.ReadAllAsync())
            {
                queue.Finished.Add(job.Record.Value);
                if (queue.Finished.Count == 5)
                    break;
            }

            queue.AssertEachJobFinishedOnce();
        });

    [Fact]
    public Task Record_that_fails_to_deserialize_keeps_its_position_and_sizes() => JobQueue.RunAsync(3, async queue =>
        {
            await using var consumer = new ShareConsumer<int, long>(queue.Options, environment: queue.Simulation.Environment);
            consumer.Subscribe(JobQueue.Topic);
            var record = (await consumer.PollAsync(Timeout.InfiniteTimeSpan))[2].Record;
            Assert.Equal((2L, 4, 4), (record.Offset, record.KeySizeInBytes, record.ValueSizeInBytes));
            Assert.StartsWith("Error deserializing value for partition jobs-0 at offset 2.", record.Error?.Message, StringComparison.Ordinal);
        });

    private static ShareConsumer<int, int> NewConsumer(JobQueue queue, Client.Consumer.ConsumerOptions options)
    {
        var consumer = new ShareConsumer<int, int>(options, environment: queue.Simulation.Environment);
        consumer.Subscribe(JobQueue.Topic);
        return consumer;
    }

    private sealed class SlowDeserializer(JobQueue queue) : IAsynchronousDeserializer<int>
    {
        private bool _hasWaited;

        public async ValueTask<int> DeserializeAsync(ReadOnlyMemory<byte> data, bool isNull, SerializationContext context, CancellationToken cancellationToken)
        {
            Assert.NotNull(context.Headers);
            var job = Deserializers.Int32.Deserialize(data.Span, isNull, context);
            if (job == 2 && !_hasWaited)
            {
                _hasWaited = true;
                await Task.Delay(Timeout.InfiniteTimeSpan, queue.Simulation.Time, cancellationToken);
            }

            return job;
        }
    }
}
