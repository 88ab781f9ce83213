using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests;

public sealed class ConfigTests
{
    private const sbyte Set = 0;
    private const sbyte Delete = 1;
    private const sbyte Append = 2;
    private const sbyte Subtract = 3;

    [Fact]
    public void Values_are_set_and_deleted()
    {
        var harness = WithTopic();
        var topic = ConfigResource.ForTopic("t");
        Assert.Equal(ErrorCode.None, harness.Alter(topic, ("retention.ms", Set, "7"), ("segment.bytes", Set, "1048576")).ErrorCode);
        Assert.Equal("7", harness.Image.Configs.ConfigsOf(topic)["retention.ms"]);
        Assert.Equal(ErrorCode.None, harness.Alter(topic, ("retention.ms", Delete, null)).ErrorCode);
        Assert.Equal(["segment.bytes"], harness.Image.Configs.ConfigsOf(topic).Keys);
    }

    [Fact]
    public void A_stored_key_that_Kafka_has_removed_does_not_block_other_changes()
    {
        var harness = WithTopic();
        var topic = ConfigResource.ForTopic("t");
        var removed = new ConfigRecord
        {
            ResourceType = (sbyte)topic.Type,
            ResourceName = "t",
            Name = "message.format.version",
            Value = "2.8",
        };
        harness.Raft.ScheduleAppend(1, [MetadataRecordSerde.Serialize(new VersionedRecord(removed, 0))]);
        harness.Raft.LeadAgain();
        harness.Advance(TimeSpan.Zero);

        Assert.Equal(ErrorCode.None, harness.Alter(topic, ("retention.ms", Set, "7")).ErrorCode);
        Assert.Equal(["message.format.version", "retention.ms"], harness.Image.Configs.ConfigsOf(topic).Keys.Order());
        Assert.Equal(ErrorCode.InvalidConfig, harness.Alter(topic, ("message.format.version", Set, "3.0")).ErrorCode);
    }

    [Fact]
    public void Append_and_Subtract_modify_a_list_starting_from_its_default()
    {
        var harness = WithTopic();
        var topic = ConfigResource.ForTopic("t");
        harness.Alter(topic, ("cleanup.policy", Append, "compact"));
        Assert.Equal("delete,compact", harness.Image.Configs.ConfigsOf(topic)["cleanup.policy"]);
        harness.Alter(topic, ("cleanup.policy", Subtract, "delete"));
        Assert.Equal("compact", harness.Image.Configs.ConfigsOf(topic)["cleanup.policy"]);
        var refused = harness.Alter(topic, ("retention.ms", Append, "1"));
        Assert.Equal((ErrorCode.InvalidConfig, "Can't APPEND to key retention.ms because its type is not LIST."), (refused.ErrorCode, refused.ErrorMessage));
    }

    [Theory]
    [InlineData(ConfigResourceType.Topic, "none", "retention.ms", "1", ErrorCode.UnknownTopicOrPartition, "The topic 'none' does not exist.")]
    [InlineData(ConfigResourceType.Topic, "", "retention.ms", "1", ErrorCode.InvalidRequest, "Default topic resources are not allowed.")]
    [InlineData(ConfigResourceType.Topic, "t", "nope", "1", ErrorCode.InvalidConfig, "Unknown topic config name: nope")]
    [InlineData(ConfigResourceType.Broker, "x", "log.retention.ms", "1", ErrorCode.InvalidRequest, "Unable to parse broker name as a base 10 number.")]
    [InlineData(ConfigResourceType.Broker, "-4", "log.retention.ms", "1", ErrorCode.InvalidRequest, "Invalid negative broker ID.")]
    [InlineData(ConfigResourceType.Broker, "9", "log.retention.ms", "1", ErrorCode.BrokerIdNotRegistered, "No node with id 9 found.")]
    [InlineData(ConfigResourceType.Broker, "1", "node.id", "2", ErrorCode.InvalidRequest, "Cannot update these configs dynamically: [node.id]")]
    [InlineData(
        ConfigResourceType.Broker,
        "1",
        "min.insync.replicas",
        "2",
        ErrorCode.InvalidConfig,
        "Broker-level min.insync.replicas cannot be altered while ELR is enabled."
    )]
    [InlineData(ConfigResourceType.Group, "", "consumer.session.timeout.ms", "45000", ErrorCode.InvalidRequest, "Default group resources are not allowed.")]
    [InlineData(ConfigResourceType.Group, "g", "nope", "45000", ErrorCode.InvalidRequest, "Unknown group config name: nope")]
    public void Invalid_configs_are_rejected_with_Kafka_error_messages(
        ConfigResourceType type,
        string name,
        string key,
        string value,
        ErrorCode code,
        string message
    )
    {
        var harness = WithTopic();
        var before = harness.Raft.Log.Count;
        var result = harness.Alter(new ConfigResource(type, name), (key, Set, value));
        Assert.Equal((code, message), (result.ErrorCode, result.ErrorMessage));
        Assert.Equal(before, harness.Raft.Log.Count);
    }

    [Fact]
    public void A_cluster_wide_value_is_the_default_of_new_topics()
    {
        var harness = WithTopic();
        Assert.Equal(ErrorCode.None, harness.Alter(ConfigResource.DefaultBroker, ("log.retention.ms", Set, "1234")).ErrorCode);
        var created = harness.Create("later", 1, 1);
        var entry = Assert.Single(created.Configs!, c => c.Name == "retention.ms");
        Assert.Equal(("1234", (sbyte)3), (entry.Value, entry.ConfigSource));
    }

    [Fact]
    public void Bootstrap_with_ELR_sets_a_cluster_level_min_insync_replicas()
    {
        var harness = new ControllerHarness();
        Assert.Equal("1", harness.Image.Configs.ConfigsOf(ConfigResource.DefaultBroker)["min.insync.replicas"]);
        Assert.Empty(new ControllerHarness(elr: 0).Image.Configs.ConfigsOf(ConfigResource.DefaultBroker));
    }

    private static ControllerHarness WithTopic()
    {
        var harness = new ControllerHarness();
        harness.StartBrokers(1);
        harness.Create("t", 1, 1);
        return harness;
    }
}
