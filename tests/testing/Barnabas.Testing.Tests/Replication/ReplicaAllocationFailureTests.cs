using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Threading;

namespace Barnabas.Testing.Tests.Replication;

public sealed class ReplicaAllocationFailureTests
{
    private readonly ReplicationScenario _scenario = new(3);

    [Theory]
    [InlineData("replica.role.change")]
    [InlineData("replica.fetcher.assign")]
    [InlineData("replica.fetch.session")]
    [InlineData("replica.fetch.response")]
    [InlineData("replica.fetch.response", "replica.loop.log")]
    [InlineData("replica.follower.appended")]
    [InlineData("replica.append.notify")]
    [InlineData("replica.commit.advance")]
    [InlineData("replica.commit.notify")]
    [InlineData("replica.isr.propose")]
    [InlineData("replica.isr.request")]
    [InlineData("replica.isr.response")]
    [InlineData("replica.marker.appended")]
    [InlineData("replica.marker.results")]
    [InlineData("replica.assignment.batch")]
    [InlineData("replica.heartbeat.response")]
    public void Replication_continues_without_a_timeout_after_a_failed_allocation(params string[] steps)
    {
        var remaining = FailOnceAt(steps);
        _scenario.Create("words", [1, 2]);

        _scenario.Await(_scenario.StartProducing("words", 1), seconds: 5);
        _scenario.Await(_scenario.Start(CommitTransactionAsync), seconds: 5);
        _scenario.Reassign("words", 1, 2, 3);

        _scenario.Await(() => _scenario.Registration("words").Isr.Length == 3 && Enumerable.Range(1, 3).All(HasCommittedAll), seconds: 5);
        _scenario.Await(() => remaining.Count == 0, seconds: 5);
        Assert.True(_scenario.HasLogged(nameof(OutOfMemoryException)));
        _scenario.Advance(10);
        Assert.All(Enumerable.Range(1, 3), id => Assert.NotNull(_scenario.Cluster.Image!.Cluster.AliveBroker(id)));
    }

    [Fact]
    public void An_append_to_an_only_replica_succeeds_once_if_its_commit_fails()
    {
        _scenario.Create("words", [1]);
        var remaining = FailOnceAt("replica.commit.advance");

        _scenario.Await(_scenario.StartProducing("words", 1), seconds: 1);

        Assert.Empty(remaining);
        Assert.Equal((1, 1), (_scenario.Replica(1, "words")!.Log.LogEndOffset, _scenario.Replica(1, "words")!.Log.HighWatermark));
    }

    [Fact]
    public void A_follower_does_not_acknowledge_records_whose_required_flush_was_not_started()
    {
        _scenario.Create("words", [1, 2], 1, "flush.messages=1");
        var remaining = FailOnceAt("replica.follower.appended");

        _scenario.Produce("words", 1);

        Assert.Empty(remaining);
        Assert.Equal(1, _scenario.Replica(2, "words")!.Log.FlushedOffset);
    }

    [Fact]
    public void A_broker_fails_if_it_cannot_apply_a_metadata_change()
    {
        var id = _scenario.Cluster.Controller == 1 ? 2 : 1;
        var node = _scenario.Cluster.Nodes[id - 1];
        var (failed, hasExited) = (_scenario.Node(id).Failed, false);
        node.Process.FatalErrorHandler = (_, _) => hasExited = true;
        FailurePoint.InjectIn(node.Process, step => FailIf(step == "replica.metadata.apply"));

        _ = _scenario.StartAdmin(admin => admin.CreateTopicsAsync([new Client.Admin.NewTopic { Name = "words" }]));

        _scenario.Await(() => failed.IsCompleted || hasExited, seconds: 5);
    }

    [Fact]
    public void Another_controller_becomes_active_before_the_node_of_a_failed_one_has_stopped()
    {
        var failed = _scenario.Cluster.Controller;
        FailurePoint.InjectIn(_scenario.Cluster.Nodes.Single(node => node.Id == failed).Process, step => FailIf(step == "controller.append.scheduled"));

        _ = _scenario.StartAdmin(admin => admin.CreateTopicsAsync([new Client.Admin.NewTopic { Name = "words" }]));

        _scenario.Await(() => _scenario.Cluster.Nodes.Any(node => node.Id != failed && node.Core!.Quorum.Controller!.IsActive), seconds: 1);
    }

    private static void FailIf(bool condition)
    {
#pragma warning disable CA2201 // Simulates the runtime.
        if (condition)
            throw new OutOfMemoryException();
#pragma warning restore CA2201
    }

    private HashSet<string> FailOnceAt(params string[] steps)
    {
        var remaining = steps.ToHashSet();
        foreach (var node in _scenario.Cluster.Nodes)
            FailurePoint.InjectIn(node.Process, step => FailIf(remaining.Remove(step)));
        return remaining;
    }

    // Two records and at least one marker.
    private bool HasCommittedAll(int id) => _scenario.Replica(id, "words")?.Log is { LogEndOffset: >= 3 } log && log.LastStableOffset == log.LogEndOffset;

    private async Task CommitTransactionAsync(Client.ClientEnvironment environment)
    {
        var options = new ProducerOptions { BootstrapServers = _scenario.Cluster.BootstrapServers, TransactionalId = "writer" };
        await using var producer = new Producer<string?, string?>(options, Serializers.Utf8, Serializers.Utf8, environment);
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new("words", null, "record"));
        await producer.CommitTransactionAsync();
    }
}
