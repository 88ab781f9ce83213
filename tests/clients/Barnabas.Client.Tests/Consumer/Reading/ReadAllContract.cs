using System.Runtime.CompilerServices;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Tests.Consumer.Reading;

/// <summary>The behavior that the <c>ReadAllAsync</c> loops of all consumers share: a record is consumed when the loop moves past it, and only then.</summary>
public abstract class ReadAllContract
{
    protected virtual string[] GroupConfigs => [];

    [Fact]
    public Task Loop_that_is_entered_again_after_an_exception_returns_the_failed_job_and_all_others() => RunAsync(100, async queue =>
        {
            await using var worker = NewWorker(queue);
            await Assert.ThrowsAsync<TimeoutException>(async () =>
            {
                await foreach (var job in worker.ReadAllAsync(default))
                    queue.Finished.Add(job == 3 ? throw new TimeoutException() : job);
            });
            await queue.DrainAsync(worker);
        });

    [Fact]
    public Task Loop_that_is_entered_again_after_long_pauses_loses_and_repeats_nothing() => RunAsync(100, async queue =>
        {
            await using var worker = NewWorker(queue);
            for (var pause = 0; pause < 7; pause++)
            {
                await queue.FinishThenBreakAsync(worker, 9);
                await queue.DelayAsync(20);
            }

            await queue.DrainAsync(worker);
        });

    [Fact]
    public Task Cancellation_ends_the_loop_after_the_current_job_and_the_next_consumer_continues_there() => RunAsync(100, async queue =>
        {
            await using (var first = NewWorker(queue))
            {
                using var stop = new CancellationTokenSource();
                await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                {
                    await foreach (var job in first.ReadAllAsync(stop.Token))
                    {
                        queue.Finished.Add(job);
                        if (job == 4)
                            await stop.CancelLaterAsync();
                    }
                });
            }

            Assert.Equal([0, 1, 2, 3, 4], queue.Finished);
            await using var second = NewWorker(queue);
            await queue.DrainAsync(second);
        });

    [Fact]
    public Task Disposal_in_the_loop_leaves_the_current_job_for_the_next_consumer() => RunAsync(20, async queue =>
        {
            var first = NewWorker(queue);
            await foreach (var job in first.ReadAllAsync(default))
            {
                if (job == 5)
                {
                    await first.DisposeAsync();
                    break;
                }

                queue.Finished.Add(job);
            }

            await using var second = NewWorker(queue);
            await queue.DrainAsync(second);
        });

    [Fact]
    public Task Polls_between_loops_return_the_remaining_jobs() => RunAsync(100, async queue =>
        {
            await using var worker = NewWorker(queue);
            await queue.FinishThenBreakAsync(worker, 10);
            queue.Finished.AddRange(await worker.PollAsync());
            Assert.True(queue.Finished.Count > 10);
            await queue.DrainAsync(worker);
        });

    [Fact]
    public Task Backlog_that_takes_many_lock_durations_is_processed_once() => RunAsync(100, async queue =>
        {
            await using var worker = NewWorker(queue);
            await queue.DrainAsync(worker, static _ => 1.1);
        });

    [Fact]
    public Task Job_that_outlasts_the_lock_after_many_fast_ones_repeats_nothing() => RunAsync(100, async queue =>
        {
            await using var worker = NewWorker(queue);
            await queue.DrainAsync(worker, static job => job == 40 ? 100 : 0);
        });

    protected abstract Worker NewWorker(JobQueue queue);

    protected Task RunAsync(int jobs, Func<JobQueue, Task> scenario, int nodes = 1) =>
        JobQueue.RunAsync(
            jobs,
            async queue =>
            {
                await scenario(queue);
                queue.AssertEachJobFinishedOnce();
            },
            nodes,
            GroupConfigs
        );
}

public sealed class ConsumerReadAllTests : ReadAllContract
{
    protected override Worker NewWorker(JobQueue queue)
    {
        var consumer = new Consumer<int, int>(queue.Options with { AutoOffsetReset = OffsetReset.Earliest }, environment: queue.Simulation.Environment);
        consumer.Subscribe(JobQueue.Topic);
        return new(ReadAllAsync, async () => [.. (await consumer.PollAsync(TimeSpan.FromSeconds(10))).Select(record => record.Value)], consumer);

        async IAsyncEnumerable<int> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var record in consumer.ReadAllAsync(cancellationToken))
                yield return record.Value;
        }
    }
}

/// <summary>Adds the cases that involve locks and delivery counts.</summary>
public abstract class ShareReadAllContract(ShareAcknowledgementMode mode) : ReadAllContract
{
    [Fact]
    public Task Two_members_process_a_slow_backlog_once() => RunAsync(50, async queue =>
        {
            await using var first = NewWorker(queue);
            await using var second = NewWorker(queue);
            await Task.WhenAll(queue.DrainAsync(first, static _ => 1.1), queue.DrainAsync(second, static _ => 1.1));
        });

    protected virtual ClientEnvironment EnvironmentOf(JobQueue queue) => queue.Simulation.Environment;

    protected override Worker NewWorker(JobQueue queue)
    {
        var consumer = new ShareConsumer<int, int>(queue.Options with { ShareAcknowledgementMode = mode }, environment: EnvironmentOf(queue));
        consumer.Subscribe(JobQueue.Topic);
        return new(ReadAllAsync, async () => [.. (await consumer.PollAsync(TimeSpan.FromSeconds(10))).Select(Finish)], consumer);

        async IAsyncEnumerable<int> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var job in consumer.ReadAllAsync(cancellationToken))
            {
                yield return job.Record.Value;
                Finish(job);
            }
        }

        int Finish(ShareConsumeResult<int, int> job)
        {
            if (mode == ShareAcknowledgementMode.Explicit)
                consumer.Acknowledge(job);
            return job.Record.Value;
        }
    }
}

public sealed class ExplicitShareReadAllTests() : ShareReadAllContract(ShareAcknowledgementMode.Explicit);

public sealed class RenewalDisabledShareReadAllTests() : ShareReadAllContract(ShareAcknowledgementMode.Implicit)
{
    protected override string[] GroupConfigs => ["share.renew.acknowledge.enable=false"];
}

public sealed class Version1ShareReadAllTests() : ShareReadAllContract(ShareAcknowledgementMode.Implicit)
{
    protected override ClientEnvironment EnvironmentOf(JobQueue queue) =>
        queue.Simulation.Environment with
        {
            Transport = new ShareVersion1Transport(queue.Simulation.Environment.Transport),
        };
}
