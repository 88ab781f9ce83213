using System.Net;
using Barnabas.Broker.Security;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Server.ZooKeeper;
using Barnabas.Tests.Support;
using Barnabas.Transport.Reach;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Which listeners are restricted. Edits of the shipped files are separated by <c>|</c>, and an empty value removes the line.</summary>
public sealed class ReachPolicyTests
{
    private const string Bootstrap = "controller.quorum.bootstrap.servers=";

    private const string Sasl =
        "listeners=SASL_SSL://:9092,CONTROLLER://:9093|advertised.listeners=SASL_SSL://a:9092,CONTROLLER://a:9093|inter.broker.listener.name=SASL_SSL"
        + $"|sasl.enabled.mechanisms=PLAIN|sasl.mechanism.inter.broker.protocol=PLAIN|{Bootstrap}a:9093,b:9093";

    private const string TlsController = "|listener.security.protocol.map=CONTROLLER:SSL,SASL_SSL:SASL_SSL";
    private const string BrokerOnly = "|process.roles=broker|listeners=SASL_SSL://:9092|advertised.listeners=SASL_SSL://c:9092";

    [Theory]
    [InlineData("server.properties", "PLAINTEXT CONTROLLER")]
    [InlineData("kafka-server.properties", "PLAINTEXT CONTROLLER")]
    [InlineData("controller.properties", "CONTROLLER")]
    [InlineData("kraft/server.properties", "PLAINTEXT CONTROLLER")]
    [InlineData("kraft/reconfig-server.properties", "PLAINTEXT CONTROLLER")]
    [InlineData("kraft/controller.properties", "CONTROLLER")]
    public void The_shipped_files_serve_only_this_machine(string file, string restricted) => Assert.Equal(restricted, Restricted(Edit(file, "")));

    [Theory]
    [InlineData("advertised.listeners=PLAINTEXT://a:9092,CONTROLLER://localhost:9093", "CONTROLLER")]
    [InlineData("advertised.listeners=PLAINTEXT://a:9092", "CONTROLLER")]
    [InlineData("advertised.listeners=PLAINTEXT://[::1]:9092,CONTROLLER://127.0.0.1:9093", "PLAINTEXT CONTROLLER")]
    [InlineData("advertised.listeners=PLAINTEXT://LocalHost.localdomain:9092,CONTROLLER://a:9093", "PLAINTEXT")]
    [InlineData("advertised.listeners=", "CONTROLLER")]
    [InlineData("listeners=PLAINTEXT://0.0.0.0:9092,CONTROLLER://[::]:9093", "")]
    [InlineData(Bootstrap + "a:9093,b:9093", "PLAINTEXT")]
    [InlineData(Bootstrap + "|controller.quorum.voters=1@a:9093", "PLAINTEXT")]
    [InlineData(Bootstrap + "|controller.quorum.voters=1@localhost:9093,2@b:9093", "PLAINTEXT")]
    public void A_listener_without_a_host_reaches_as_far_as_it_advertises(string edits, string restricted) =>
        Assert.Equal(restricted, Restricted(Edit("server.properties", edits)));

    [Theory]
    [InlineData("", "CONTROLLER")]
    [InlineData("|listeners=SASL_SSL://:9092,CONTROLLER://0.0.0.0:9093", "CONTROLLER")]
    [InlineData("|listeners=SASL_SSL://:9092,PLAINTEXT://localhost:9094,CONTROLLER://:9093", "CONTROLLER")]
    [InlineData("|listeners=SASL_SSL://:9092,PLAINTEXT://:9094,CONTROLLER://:9093", "")]
    [InlineData(TlsController, "CONTROLLER")]
    [InlineData(TlsController + "|listener.name.controller.ssl.client.auth=required", "")]
    public void A_controller_that_is_less_secure_than_its_broker_serves_only_the_cluster(string edits, string restricted) =>
        Assert.Equal(restricted, Restricted(Edit("server.properties", Sasl + edits)));

    [Fact]
    public void The_image_restricts_only_the_controller_of_a_secured_broker()
    {
        Assert.Equal("", Restricted(Edit("server.properties", ""), isImage: true));
        Assert.Equal("CONTROLLER", Restricted(Edit("server.properties", Sasl), isImage: true));
    }

    [Fact]
    public async Task No_address_or_environment_opens_the_plaintext_controller_of_a_secured_node_to_its_subnet()
    {
        var (own, neighbor) = (IPAddress.Parse("192.0.2.1"), IPAddress.Parse("192.0.2.2"));
        var machine = new LocalNetwork(() => [new(own, 24)], _ => Task.FromResult<IPAddress[]>([own]));
        string[] hosts = ["localhost", "a"];
        var nodes =
            from network in (LocalNetwork[])[machine, machine with { IsContainer = true }, machine with { IsContainer = true, IsImage = true }]
            from protocol in (string[])["SSL", "SASL_PLAINTEXT", "SASL_SSL"]
            from bound in (string[])["", "0.0.0.0", "[::]", "a"]
            from broker in hosts
            from controller in hosts
            from quorum in (string[])[$"{controller}:9093", $"{controller}:9093,b:9093", $"|controller.quorum.voters=1@{controller}:9093"]
            select (
                network,
                $"{Sasl}|listeners={protocol}://{bound}:9092,CONTROLLER://{bound}:9093|inter.broker.listener.name={protocol}"
                    + $"|advertised.listeners={protocol}://{broker}:9092,CONTROLLER://{controller}:9093|{Bootstrap}{quorum}"
            );

        foreach (var (network, edits) in nodes)
        {
            var config = BrokerConfig.Create(Edit("server.properties", edits));
            var reach = new ReachPolicy(config, network.IsImage).Of(config.ControllerListeners[0]);
            Assert.False(
                reach is null || await new PeerFilter(reach, network, TimeProvider.System, NullLogger.Instance).AdmitsAsync(neighbor, own),
                $"{network}: {edits}"
            );
        }
    }

    [Theory]
    [InlineData("", false, true)]
    [InlineData("", true, false)]
    [InlineData(TlsController, false, false)]
    [InlineData("|" + Bootstrap + "localhost:9093", false, false)]
    public void A_secured_broker_rejects_plaintext_controllers_on_other_hosts(string edits, bool isImage, bool isRejected)
    {
        var policy = new ReachPolicy(BrokerConfig.Create(Edit("server.properties", Sasl + BrokerOnly + edits)), isImage);
        Assert.Equal(isRejected ? typeof(ConfigException) : null, Record.Exception(policy.CheckRemoteControllers)?.GetType());
    }

    [Theory]
    [InlineData("", "CONTROLLER")]
    [InlineData("advertised.host.name=a", "")]
    [InlineData("advertised.host.name=", "")]
    [InlineData("clientPortAddress=0.0.0.0", "")]
    [InlineData("server.1=a:2888:3888", "")]
    [InlineData("server.1=a:2888:3888|server.2=b:2888:3888|barnabas.myid=1", "")]
    public void The_shipped_ZooKeeper_file_serves_only_this_machine_until_it_names_a_host(string edits, string restricted) =>
        Assert.Equal(restricted, Restricted(ZooKeeperFile.Translate("test", Edit("zookeeper.properties", edits))));

    [Theory]
    [InlineData("localhost:2181", "PLAINTEXT")]
    [InlineData("a:2181", "")]
    public void A_ZooKeeper_era_edit_of_the_shipped_file_follows_its_ZooKeeper(string servers, string restricted) =>
        Assert.Equal(restricted, Restricted(ShippedProperties.AsZooKeeperEra(Edit("server.properties", $"zookeeper.connect={servers}"))!));

    private static Dictionary<string, string> Edit(string file, string edits)
    {
        var properties = PropertiesFile.Load(Path.Combine(Repository.Root, "config", file));
        foreach (var (key, value) in PropertiesFile.Parse(edits.Replace('|', '\n')))
            properties[key] = value;
        return properties.Where(pair => pair.Value.Length > 0).ToDictionary();
    }

    private static string Restricted(Dictionary<string, string> properties, bool isImage = false)
    {
        var config = BrokerConfig.Create(properties);
        var policy = new ReachPolicy(config, isImage);
        return string.Join(' ', config.Listeners.Where(listener => policy.Of(listener) is not null).Select(listener => listener.ListenerName));
    }
}
