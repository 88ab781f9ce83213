using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Serialization;
using Barnabas.Testing.Tests.Replication;

namespace Barnabas.Testing.Tests.Sharing;

/// <summary>Tests <c>ShareConsumer.ReadAllAsync</c> and a share group's start offsets, in virtual time.</summary>
public sealed class ShareLoopTests
{
    private readonly ReplicationScenario _scenario = new(1);

    public ShareLoopTests() => _scenario.Create("jobs", [1]);

    [Theory]
    [InlineData(ShareAcknowledgementMode.Implicit)]
    [InlineData(ShareAcknowledgementMode.Explicit)]
    public void Slow_jobs_run_once_although_the_backlog_takes_longer_than_the_lock_duration(ShareAcknowledgementMode mode)
    {
        AddBacklog(20);
        var (offsets, reported) = (new List<long>(), new List<long>());
        _scenario.Run(async environment =>
        {
            await using var consumer = NewConsumer(environment, mode);
            consumer.AcknowledgementsCommitted = (_, acknowledged, error) => reported.AddRange(error is null ? acknowledged : [-1]);
            using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(150), environment.Time);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
            {
                await foreach (var job in consumer.ReadAllAsync(stop.Token))
                {
                    await Task.Delay(TimeSpan.FromSeconds(5), environment.Time);
                    offsets.Add(job.Record.Offset);
                    if (mode == ShareAcknowledgementMode.Explicit)
                        consumer.Acknowledge(job);
                }
            });
        });
        Assert.Equal(Offsets(0, 20), offsets);
        Assert.Equal(offsets, reported);
    }

    [Fact]
    public void A_group_gets_the_first_records_of_an_added_partition()
    {
        _scenario.Run(async environment =>
        {
            await using var consumer = NewConsumer(environment);
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(7)));
        });
        _scenario.Admin(admin => admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { ["jobs"] = new(2) }));
        _scenario.Produce("jobs", 3, partition: 1);
        _scenario.Run(async environment =>
        {
            await using var consumer = NewConsumer(environment);
            Assert.Equal(Offsets(0, 3), await ReadAsync(consumer, 3));
        });
    }

    private static List<long> Offsets(int first, int count) => [.. Enumerable.Range(first, count).Select(offset => (long)offset)];

    // Leaves the loop in the body of its last record.
    private static async Task<List<long>> ReadAsync(ShareConsumer<byte[]?, byte[]?> consumer, int count)
    {
        var offsets = new List<long>();
        await foreach (var job in consumer.ReadAllAsync())
        {
            offsets.Add(job.Record.Offset);
            if (offsets.Count == count)
                break;
        }
        return offsets;
    }

    private void AddBacklog(int jobs)
    {
        _scenario.ConfigureGroup("workers", "share.auto.offset.reset=earliest");
        _scenario.Produce("jobs", jobs, inOneBatch: true);
    }

    private ShareConsumer<byte[]?, byte[]?> NewConsumer(ClientEnvironment environment, ShareAcknowledgementMode mode = ShareAcknowledgementMode.Implicit)
    {
        var consumer = new ShareConsumer<byte[]?, byte[]?>(
            new()
            {
                BootstrapServers = _scenario.Cluster.BootstrapServers,
                GroupId = "workers",
                ShareAcknowledgementMode = mode,
            },
            Deserializers.ByteArray,
            Deserializers.ByteArray,
            environment
        );
        consumer.Subscribe("jobs");
        return consumer;
    }
}
