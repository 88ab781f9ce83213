using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;

namespace Barnabas.Testing.Tests.Replication;

public sealed class FullDiskTransactionTests
{
    // Below the threshold of 64 MiB for clients, and above half of it.
    private const long LittleSpace = 40L << 20;

    private readonly ReplicationScenario _scenario = new(3, "min.insync.replicas=2", "barnabas.disk.reserve.max.bytes=0");

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, true, 10)]
    [LongScenarioData(new[] { 1, 2, 3 }, false, 1.2)]
    [InlineData(new[] { 2, 3 }, false, 10)]
    [LongScenarioData(new[] { 2, 3 }, true, 1.2)]
    [InlineData(new[] { 1, 2 }, true, 10)]
    public void A_transaction_ends_while_too_few_replicas_have_space_and_clients_still_cannot_write(int[] full, bool commits, double secondsFull)
    {
        var end = BeginTransaction(commits);
        Fill(full);
        _scenario.Advance(secondsFull);

        end.SetResult();

        _scenario.Await(() => LastStableOffset > 1);
        var write = _scenario.StartProducing("words", 1);
        _scenario.Await(() => _scenario.Registration("words").Isr.Length == 1);
        _scenario.Advance(10);
        Assert.False(write.IsCompleted);
        foreach (var node in _scenario.Cluster.Nodes)
            node.Disk.UsableBytes = 1L << 39;
        _scenario.Await(write, seconds: 10);
    }

    [Fact]
    public void A_follower_does_not_use_its_reserve_for_a_backlog_that_does_not_fit()
    {
        var end = BeginTransaction(commits: true);
        _scenario.Cluster.Nodes[2].Disk.UsableBytes = 20L << 20;
        _scenario.Await(() => _scenario.Registration("words").Isr.Length == 2);
        _scenario.Produce("words", 2000, inOneBatch: true);
        Fill([2]);
        _scenario.Await(() => _scenario.Registration("words").Isr.Length == 1);

        end.SetResult();

        _scenario.Await(() => LastStableOffset > 2001);
        Assert.Equal(1, _scenario.Replica(3, "words")!.Log.LogEndOffset);
    }

    private long LastStableOffset =>
        _scenario.Registration("words") is { HasLeader: true } partition ? _scenario.Replica(partition.Leader, "words")!.Log.LastStableOffset : -1;

    private void Fill(int[] ids)
    {
        foreach (var id in ids)
            _scenario.Cluster.Nodes[id - 1].Disk.UsableBytes = LittleSpace;
    }

    /// <summary>Writes one record in a transaction, which ends when the result is completed.</summary>
    private TaskCompletionSource BeginTransaction(bool commits)
    {
        _scenario.Create("words", [1, 2, 3]);
        var (end, hasWritten) = (new TaskCompletionSource(), false);
        _ = _scenario.Start(async environment =>
        {
            var options = new ProducerOptions { BootstrapServers = _scenario.Cluster.BootstrapServers, TransactionalId = "writer" };
            await using var producer = new Producer<string?, string?>(options, Serializers.Utf8, Serializers.Utf8, environment);
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await producer.ProduceAsync(new("words", null, "record"));
            hasWritten = true;
            await end.Task;
            await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        });
        _scenario.Await(() => hasWritten);
        return end;
    }
}
