using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Replication;

public sealed class LogDirectoryMoveTests
{
    private const string Throttle = "replica.alter.log.dirs.io.max.bytes.per.second";
    private static readonly TopicPartition Words = new("words", 0);

    private readonly ReplicationScenario _scenario = new(1, "log.dirs=/data,/data2");

    [Fact]
    public void All_moves_of_a_broker_share_the_throttle()
    {
        const int Partitions = 8;
        Create(Partitions);
        for (var partition = 0; partition < Partitions; partition++)
            _scenario.Produce("words", 1, 100_000, partition);
        _scenario.ConfigureBroker(1, $"{Throttle}=100000");
        int Moved() => Enumerable.Range(0, Partitions).Count(partition => DirectoryOf(partition) == "/data2");

        _scenario.Move(1, "words", "/data2", Partitions);
        _scenario.Advance(3);

        Assert.InRange(Moved(), 2, 5);
        _scenario.Await(() => Moved() == Partitions, seconds: 7);
    }

    [Fact]
    public void A_topic_setting_that_changes_during_a_move_applies_to_the_moved_log()
    {
        BeginStalledMove();

        _scenario.ConfigureTopic("words", "retention.ms=-1");

        Assert.Equal(-1, _scenario.Node(1).Core.Logs.GetFutureLog(Words)!.Config.RetentionMs);
        FinishMove();
        Assert.Equal(-1, _scenario.Replica(1, "words")!.Log.Config.RetentionMs);
    }

    [Fact]
    public void A_recreated_topic_does_not_inherit_a_pending_move()
    {
        BeginStalledMove();

        _scenario.Delete("words");
        Create();
        _scenario.Produce("words", 2);
        _scenario.Move(1, "words", "/data2");
        FinishMove();

        _scenario.Produce("words", 1);
        Assert.Equal(3, _scenario.Replica(1, "words")!.Log.LogEndOffset);
    }

    [Fact]
    public void A_move_to_a_directory_that_fails_is_reported_and_leaves_the_replica_in_place()
    {
        BeginStalledMove();

        var destination = _scenario.Node(1).Core.Logs.GetFutureLog(Words)!.LogDirectory;
        _scenario.Cluster.Nodes[0].Process.Do(() => destination.Fail("injected", new IOException("injected")));
        _scenario.Advance(1);

        Assert.Equal(1, _scenario.Metric(1, "_replicaalterlogdirsmanager_failedpartitionscount"));
        _scenario.Produce("words", 1);
        Assert.Equal("/data", DirectoryOf(0));
    }

    [Fact]
    public void A_log_that_starts_inside_a_batch_can_be_moved()
    {
        Create();
        _scenario.Produce("words", 100, inOneBatch: true);
        _scenario.Admin(admin => admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Words] = 37 }));

        _scenario.Move(1, "words", "/data2");

        _scenario.Await(() => DirectoryOf(0) == "/data2");
        Assert.Equal((37, 100), (_scenario.Replica(1, "words")!.Log.LogStartOffset, _scenario.Replica(1, "words")!.Log.LogEndOffset));
    }

    private string DirectoryOf(int partition) => _scenario.Replica(1, "words", partition)!.Log.LogDirectory.Path;

    private void Create(int partitions = 1)
    {
        _scenario.ConfigureBroker(1, $"{Throttle}={long.MaxValue}");
        _scenario.Create("words", [1], partitions);
        _scenario.Move(1, "words", "/data", partitions);
        _scenario.Await(() => Enumerable.Range(0, partitions).All(partition => DirectoryOf(partition) == "/data"));
    }

    private void BeginStalledMove()
    {
        Create();
        _scenario.Produce("words", 5);
        _scenario.ConfigureBroker(1, $"{Throttle}=0");
        _scenario.Move(1, "words", "/data2");
    }

    private void FinishMove()
    {
        _scenario.ConfigureBroker(1, $"{Throttle}=1000000");
        _scenario.Await(() => DirectoryOf(0) == "/data2");
    }
}
