using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Server.ZooKeeper;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Tests for translating typical zookeeper.properties files.</summary>
public sealed class ZooKeeperFileTests : IDisposable
{
    private const string Servers = "server.1=server01:2888:3888\nserver.2=server02:2888:3888\nserver.3=server03:2888:3888\n";

    private readonly string _data = Directory.CreateTempSubdirectory("barnabas-zookeeper").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public void Three_servers_become_three_controllers_that_listen_on_clientPort()
    {
        var config = Read("2\n", $"tickTime=2000\ninitLimit=5\nsyncLimit=2\nclientPort=2181\n{Servers}");
        Assert.True(config is { IsController: true, IsBroker: false, FormatsEmptyDirectories: true, NodeId: 3002 });
        Assert.Equal(
            ["3001@server01:2888", "3002@server02:2888", "3003@server03:2888"],
            config.QuorumVoters.Select(voter => $"{voter.Id}@{voter.Host}:{voter.Port}")
        );
        Assert.Equal(["CONTROLLER://server02:2888", "CLIENT://server02:2181"], config.AdvertisedControllerListeners.Select(listener => listener.ToString()));
        Assert.Equal([Path.Combine(_data, "barnabas")], config.LogDirs);
    }

    [Fact]
    public void A_server_with_a_wildcard_address_advertises_its_host_name()
    {
        var config = Read("1", "server.1=0.0.0.0:2888:3888\nserver.2=server02:2888:3888\n");
        Assert.Equal([LocalHost.Name, "server02"], config.QuorumVoters.Select(voter => voter.Host));
        Assert.Equal($"CONTROLLER://{LocalHost.Name}:2888", config.AdvertisedControllerListeners[0].ToString());
    }

    [Theory]
    [InlineData("server.1=a:2888:3888;2182\nserver.2=b:2888:3888;2183", 2182)]
    [InlineData("server.1=a:2888:3888:participant;0.0.0.0:2182\nserver.2=b:2888:3888:participant;2183", 2182)]
    [InlineData("server.1=a:2888:3888\nserver.2=b:2888:3888", 2181)]
    public void The_client_port_can_be_set_in_the_server_line(string lines, int port) => Assert.Equal(port, Read("1", lines).ControllerListeners[1].Port);

    [Theory]
    [InlineData("clientPortAddress=10.0.0.1\nserver.1=a:2888:3888", "a", "10.0.0.1")]
    [InlineData("server.1=a:2888:3888;[::1]:2181", "a", "::1")]
    [InlineData("clientPortAddress=10.0.0.1\nquorumListenOnAllIPs=true\nserver.1=a:2888:3888", "", "10.0.0.1")]
    [InlineData("clientPortAddress=0.0.0.0\nserver.1=a:2888:3888", "", "")]
    public void Controller_listeners_bind_to_the_configured_quorum_and_client_addresses(string lines, string quorumHost, string clientHost) =>
        Assert.Equal([quorumHost, clientHost], Read("1", $"{lines}\nserver.2=b:2888:3888").ControllerListeners.Select(listener => listener.Host));

    [Theory]
    [InlineData("", "CONTROLLER://:2181")]
    [InlineData("clientPort=2182\nclientPortAddress=127.0.0.1", "CONTROLLER://127.0.0.1:2182")]
    [InlineData("server.1=localhost:2888:3888;2183", "CONTROLLER://:2183")]
    public void A_single_ZooKeeper_server_becomes_the_only_controller_without_a_myid_file(string lines, string listener)
    {
        var config = Read(null, lines);
        Assert.Equal(listener, Assert.Single(config.Listeners).ToString());
        Assert.Equal((3000, 3000), (config.NodeId, Assert.Single(config.QuorumVoters).Id));
    }

    [Theory]
    [InlineData(null, Servers, "{0}/myid is missing: it must contain this server's id")]
    [InlineData("one", Servers, "{0}/myid does not contain a number")]
    [InlineData("4", Servers, "{0}/myid has 4, but zookeeper.properties has no server.4")]
    [InlineData("1", "server.1=server01\nserver.2=server02:2888:3888", "zookeeper.properties: server.1=server01 is not server.NUMBER=host:port:port")]
    [InlineData(
        "1",
        "server.a=server01:2888:3888\nserver.2=server02:2888:3888",
        "zookeeper.properties: server.a=server01:2888:3888 is not server.NUMBER=host:port:port"
    )]
    public void An_invalid_myid_or_server_line_gives_a_one_line_error(string? myid, string lines, string expected) =>
        Assert.Equal(expected.Replace("{0}", _data, StringComparison.Ordinal), Assert.Throws<HostException>(() => Read(myid, lines)).Message);

    [Theory]
    [InlineData(3000, Servers, "")]
    [InlineData(3001, "", Servers)]
    public void Switching_between_a_single_ZooKeeper_server_and_an_ensemble_is_rejected(int storedId, string changed, string previous)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_data, "barnabas")).FullName;
        File.WriteAllText(Path.Combine(directory, "meta.properties"), $"version=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\nnode.id={storedId}\n");

        Assert.Contains("The number of servers cannot be changed", Assert.Throws<HostException>(() => Read("1", changed)).Message, StringComparison.Ordinal);
        Assert.Equal(storedId, Read("1", previous).NodeId);
    }

    private BrokerConfig Read(string? myid, string lines)
    {
        if (myid is not null)
            File.WriteAllText(Path.Combine(_data, "myid"), myid);
        return BrokerConfig.Create(ZooKeeperFile.Translate("zookeeper.properties", PropertiesFile.Parse($"dataDir={_data}\n{lines}")));
    }
}
