using Barnabas.Cli.Tests.Support;
using Barnabas.Operations;
using Barnabas.Protocol.Acls;

namespace Barnabas.Cli.Tests.Verbs;

public sealed class FeatureWarningTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Theory]
    [InlineData("--feature", "share.version=2", true)]
    [InlineData("--release-version", "4.4", true)]
    [InlineData("--release-version", "4.3", false)]
    public async Task Upgrade_warns_if_it_prevents_a_rollback(string option, string value, bool warns)
    {
        var run = await broker.RunAsync("features", "upgrade", option, value, "--dry-run");

        Assert.Equal((0, warns), (run.Status, run.Error.Contains("Apache Kafka 4.3 cannot join", StringComparison.Ordinal)));
    }

    [Fact]
    public void Only_valid_subnet_rules_are_named_as_activated()
    {
        var acls = ((string[])["10.0.0.0/8", "10.0/8", "*"]).Select(host => new AclBinding(
            ResourceType.Topic,
            "pay",
            PatternType.Literal,
            "User:a",
            host,
            AclOperation.Write,
            AclPermissionType.Allow
        ));

        Assert.Contains(
            "activates the stored ACL ALLOW WRITE for User:a from host 10.0.0.0/8",
            Assert.Single(FeatureWarnings.DescribeActivated(acls)),
            StringComparison.Ordinal
        );
    }
}
