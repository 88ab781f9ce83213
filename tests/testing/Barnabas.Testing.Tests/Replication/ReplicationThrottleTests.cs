namespace Barnabas.Testing.Tests.Replication;

public sealed class ReplicationThrottleTests
{
    private const int RecordBytes = 10_000;

    [Theory]
    [InlineData("leader", 1, "0:1", true)]
    [InlineData("leader", 1, "*", true)]
    [InlineData("leader", 1, "0:2,1:1", false)]
    [InlineData("follower", 2, "0:2", true)]
    [InlineData("follower", 2, "0:1", false)]
    public void A_replication_throttle_applies_only_to_brokers_in_the_throttled_replicas_list(string side, int brokerId, string replicas, bool isThrottled)
    {
        var scenario = new ReplicationScenario(3, "replica.fetch.max.bytes=25000");
        scenario.Create("words", [1]);
        scenario.Produce("words", 50, RecordBytes);
        scenario.ConfigureTopic("words", $"{side}.replication.throttled.replicas={replicas}");
        scenario.ConfigureBroker(brokerId, $"{side}.replication.throttled.rate={5 * RecordBytes}");

        scenario.Reassign("words", 1, 2);
        scenario.Advance(4);

        Assert.InRange(scenario.Replica(2, "words")!.Log.LogEndOffset, isThrottled ? 15 : 50, isThrottled ? 30 : 50);
        scenario.Await(() => scenario.Registration("words").Isr.Length == 2, seconds: 8);
    }

    [Fact]
    public void A_follower_in_the_ISR_is_not_throttled()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create("words", [1, 2], 1, "leader.replication.throttled.replicas=*", "follower.replication.throttled.replicas=*");
        scenario.ConfigureBroker(1, "leader.replication.throttled.rate=1");
        scenario.ConfigureBroker(2, "follower.replication.throttled.rate=1");

        Assert.InRange(scenario.Produce("words", 5, RecordBytes), TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public void A_recreated_topic_does_not_inherit_a_pending_throttled_reassignment()
    {
        var scenario = new ReplicationScenario(3, "replica.fetch.max.bytes=25000");
        scenario.Create("words", [1], 1, "leader.replication.throttled.replicas=*");
        scenario.Produce("words", 10, RecordBytes);
        scenario.ConfigureBroker(1, "leader.replication.throttled.rate=1");
        scenario.Reassign("words", 1, 2);

        scenario.Delete("words");
        scenario.Create("words", [1]);
        scenario.Produce("words", 7, RecordBytes);
        scenario.Reassign("words", 1, 2);

        scenario.Await(() => scenario.Registration("words").Isr.Length == 2, seconds: 2);
        Assert.Equal(scenario.Replica(1, "words")!.Log.SizeInBytes, scenario.Replica(2, "words")!.Log.SizeInBytes);
    }
}
