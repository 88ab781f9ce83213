using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Tests.Support;
using Barnabas.Connect.Worker;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Testing;

namespace Barnabas.Connect.Tests;

public sealed class TopicCreationTests
{
    private static readonly Dictionary<string, string> Connector = new()
    {
        ["topic.creation.default.replication.factor"] = "1",
        ["topic.creation.default.partitions"] = "1",
    };

    [Fact]
    public async Task Only_a_missing_topic_needs_the_CREATE_ACL()
    {
        await using var broker = await StartBrokerAsync(writer: "User:ANONYMOUS");
        await AssertOnlyMissingTopicFailsAsync(new TopicCreation(Connector, isEnabled: true, OptionsOf(broker), ClientEnvironment.ForProgram()));
    }

    // The second broker simulates the permissions of the producer's principal.
    [Fact]
    public async Task The_producers_login_finds_a_topic_that_the_admin_client_may_not_describe()
    {
        await using var denying = await StartBrokerAsync(writer: "User:other");
        await using var allowing = await StartBrokerAsync(writer: "User:ANONYMOUS");
        await AssertOnlyMissingTopicFailsAsync(
            new TopicCreation(Connector, isEnabled: true, OptionsOf(denying), ClientEnvironment.ForProgram()) { ProducerConnection = () => OptionsOf(allowing) }
        );
    }

    private static AdminClientOptions OptionsOf(TestBroker broker) => new() { BootstrapServers = [broker.BootstrapServers] };

    private static async Task AssertOnlyMissingTopicFailsAsync(TopicCreation creation)
    {
        await creation.EnsureAsync("t-existing", CancellationToken.None);
        var error = await Assert.ThrowsAsync<ConnectException>(() => creation.EnsureAsync("t-missing", CancellationToken.None));
        Assert.Contains("authorized to create topics", error.Message, StringComparison.Ordinal);
    }

    private static async Task<TestBroker> StartBrokerAsync(string writer)
    {
        var secured = new Dictionary<string, string>
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["allow.everyone.if.no.acl.found"] = "true",
        };
        var broker = await TestBroker.StartAsync(new TestBrokerOptions { Properties = secured });
        await using var admin = new AdminClient(OptionsOf(broker), ClientEnvironment.ForProgram());
        Assert.True((await admin.CreateTopicsAsync([new NewTopic { Name = "t-existing" }]))["t-existing"].IsSuccess);
        await TestWorker.AwaitAsync("the topic exists", async () => (await admin.DescribeTopicsAsync(["t-existing"]))["t-existing"].IsSuccess);
        AclBinding[] acls =
        [
            new(ResourceType.Topic, "t-", PatternType.Prefixed, writer, "*", AclOperation.Write, AclPermissionType.Allow),
            new(ResourceType.Cluster, "kafka-cluster", PatternType.Literal, "User:ANONYMOUS", "*", AclOperation.ClusterAction, AclPermissionType.Allow),
        ];
        Assert.All((await admin.CreateAclsAsync(acls)).Values, outcome => Assert.True(outcome.IsSuccess));
        await TestWorker.AwaitAsync("the ACLs apply", async () =>
            (await admin.CreateTopicsAsync([new NewTopic { Name = "t-existing" }]))["t-existing"].Error?.ErrorCode == ErrorCode.TopicAuthorizationFailed
        );
        return broker;
    }
}
