using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Client.Tests.Consumer.Reading;

/// <summary>A consumer of either kind, reduced to the numbers of its jobs. Jobs that the caller has finished are acknowledged as the mode requires.</summary>
public sealed record Worker(Func<CancellationToken, IAsyncEnumerable<int>> ReadAllAsync, Func<Task<List<int>>> PollAsync, IAsyncDisposable Consumer)
    : IAsyncDisposable
{
    public ValueTask DisposeAsync() => Consumer.DisposeAsync();
}

/// <summary>A simulated cluster with a backlog of numbered jobs, one batch per partition. Locks last 15 s of virtual time.</summary>
public sealed class JobQueue(Simulation simulation, int jobs)
{
    public const string Topic = "jobs";

    public Simulation Simulation => simulation;

    public IEnumerable<int> AllJobs => Enumerable.Range(0, jobs);

    /// <summary>The finished jobs, in order and with repetitions.</summary>
    public List<int> Finished { get; } = [];

    public ConsumerOptions Options => new() { BootstrapServers = [simulation.BootstrapServers], GroupId = "workers" };

    public static Task RunAsync(int jobs, Func<JobQueue, Task> scenario, int nodes = 1, params string[] groupConfigs)
    {
        var options = new SimulationOptions
        {
            HasFaults = false,
            Nodes = nodes,
            Topics = new Dictionary<string, int> { [Topic] = nodes },
            Properties = new Dictionary<string, string>
            {
                ["offsets.topic.num.partitions"] = "1",
                ["share.coordinator.state.topic.num.partitions"] = "1",
                ["group.initial.rebalance.delay.ms"] = "0",
                ["group.share.record.lock.duration.ms"] = "15000",
            },
        };
        return Simulation.RunAsync(1, options, async simulation =>
        {
            await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [simulation.BootstrapServers] }, simulation.Environment))
            {
                var settings = groupConfigs.Append("share.auto.offset.reset=earliest").Select(setting => setting.Split('='));
                var changes = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
                {
                    [new(ConfigResourceType.Group, "workers")] = [.. settings.Select(pair => new AlterConfig(pair[0], AlterConfigOperation.Set, pair[1]))],
                };
                Assert.Null((await admin.IncrementalAlterConfigsAsync(changes)).Values.Single().Error);
            }

            var producerOptions = new ProducerOptions { BootstrapServers = [simulation.BootstrapServers], Linger = TimeSpan.FromSeconds(1) };
            await using (var producer = new Producer<int, int>(producerOptions, environment: simulation.Environment))
            {
                for (var job = 0; job < jobs; job++)
                    await producer.EnqueueAsync(new(Topic, job, job) { Partition = job % nodes });
            }

            await scenario(new JobQueue(simulation, jobs));
        });
    }

    public Task DelayAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), simulation.Time);

    /// <summary>Runs the loop until no job has arrived for 50 s, which is long enough for any redelivery.</summary>
    public async Task DrainAsync(Worker worker, Func<int, double>? secondsOf = null)
    {
        var idle = TimeSpan.FromSeconds(50);
        using var stop = new CancellationTokenSource(idle, simulation.Time);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            await foreach (var job in worker.ReadAllAsync(stop.Token))
            {
                var seconds = secondsOf?.Invoke(job) ?? 0;
                stop.CancelAfter(idle + TimeSpan.FromSeconds(seconds));
                await DelayAsync(seconds);
                Finished.Add(job);
            }
        });
    }

    /// <summary>Finishes some jobs, and leaves the loop in the body of the next one.</summary>
    public async Task FinishThenBreakAsync(Worker worker, int count)
    {
        await foreach (var job in worker.ReadAllAsync(default))
        {
            if (count-- == 0)
                break;
            Finished.Add(job);
        }
    }

    public void AssertEachJobFinishedOnce() => Assert.Equal(AllJobs, Finished.Order());
}
