using Barnabas.Configuration.Brokers;

namespace Barnabas.Configuration.Tests;

/// <summary>Tests for translating typical ZooKeeper-era configuration files.</summary>
public sealed class LegacyPropertiesTests
{
    [Theory]
    [InlineData("server01:2181,server02:2181,server03:2181")]
    [InlineData("server01:2181, server02:2181 ,server03:2181/kafka")]
    [InlineData("server01,server02,server03")]
    public void Multiple_ZooKeeper_servers_become_the_quorum_bootstrap_servers(string connect)
    {
        var config = Create($"broker.id=0\nzookeeper.connect={connect}\nlisteners=PLAINTEXT://server01:9092");
        Assert.True(config is { IsBroker: true, IsController: false, NodeId: 0 });
        Assert.Equal([("server01", 2181), ("server02", 2181), ("server03", 2181)], config.QuorumBootstrapServers);
        Assert.Equal(SecurityProtocol.Plaintext, config.ListenerSecurityProtocolMap["CONTROLLER"]);
    }

    [Theory]
    [InlineData("localhost:2181")]
    [InlineData("server01:2181,server02:2181")]
    public void The_controller_listener_is_added_to_a_custom_protocol_map(string connect)
    {
        var config = Create(
            $"""
            broker.id=1
            zookeeper.connect={connect}
            listeners=INTERNAL://:9092,EXTERNAL://:9093
            listener.security.protocol.map=INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
            inter.broker.listener.name=INTERNAL
            """
        );
        Assert.Equal(["INTERNAL", "EXTERNAL"], config.BrokerListeners.Select(listener => listener.ListenerName));
        Assert.Equal(SecurityProtocol.Plaintext, config.ListenerSecurityProtocolMap["CONTROLLER"]);
    }

    [Fact]
    public void The_controller_listener_is_added_alongside_a_secured_listener()
    {
        var config = Create(
            "broker.id=1\nzookeeper.connect=a:2181,b:2181\nlisteners=SASL_PLAINTEXT://:9092\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n"
                + "sasl.mechanism.inter.broker.protocol=PLAIN\nsasl.enabled.mechanisms=PLAIN"
        );
        Assert.Equal(SecurityProtocol.SaslPlaintext, Assert.Single(config.BrokerListeners).SecurityProtocol);
        Assert.Equal(SecurityProtocol.Plaintext, config.ListenerSecurityProtocolMap["CONTROLLER"]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("broker.id=-1\n")]
    public void A_broker_id_is_required_with_multiple_ZooKeeper_servers(string id) =>
        Assert.Equal(
            "broker.id must be set to a unique number, because multiple ZooKeeper servers imply multiple brokers.",
            Assert.Throws<ConfigException>(() => Create(id + "zookeeper.connect=a:2181,b:2181")).Message
        );

    private static BrokerConfig Create(string text) => BrokerConfig.Create(PropertiesFile.Parse(text));
}
