using Barnabas.Cli.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Apply;

public sealed class ApplyAccessTests
{
    private const string Module = "org.apache.kafka.common.security.plain.PlainLoginModule required";

    [Fact]
    public async Task A_cluster_without_an_authorizer_refuses_ACLs_and_exports_none()
    {
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default);
        using var directory = new TestDirectory(
            ("topics.yaml", "topics: {a: {}}"),
            ("acls.yaml", "acls: [{principal: User:a, allow: Read, topic: a}]"),
            ("connectors.yaml", "")
        );
        string[] connection = ["--bootstrap-server", broker.BootstrapServers];

        Assert.Contains("acls.yaml:1: acls: The cluster has no authorizer", (await directory.RunAsync("apply", connection)).Error);
        Assert.Contains("the export removes connectors.yaml", (await directory.RunAsync("export", [.. connection, "--overwrite"])).Error);
        Assert.Equal(0, (await directory.RunAsync("export", [.. connection, "--overwrite", "--allow-incomplete"])).Status);
        Assert.Equal(new() { ["topics.yaml"] = "topics: {}\n" }, directory.Files);
    }

    [Fact]
    public async Task The_first_ACLs_do_not_lock_out_their_run_and_an_export_reports_what_it_may_not_see()
    {
        var properties = new Dictionary<string, string>
        {
            ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT",
            ["inter.broker.listener.name"] = "PLAINTEXT",
            ["sasl.enabled.mechanisms"] = "PLAIN",
            ["sasl.mechanism.inter.broker.protocol"] = "PLAIN",
            ["listener.name.plaintext.plain.sasl.jaas.config"] = $"{Module} username=\"admin\" password=\"p\" user_admin=\"p\" user_bob=\"p\";",
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:admin;User:ANONYMOUS",
            ["allow.everyone.if.no.acl.found"] = "true",
        };
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = properties });
        using var login = new TemporaryFile(
            $"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={Module} username=\"bob\" password=\"p\";"
        );
        string[] connection = ["--bootstrap-server", broker.BootstrapServers, "--command-config", login.Path];
        var yaml = $$"""
            acls:
              - {principal: User:carol, allow: All, cluster: kafka-cluster}
              - {principal: User:carol, allow: Read, topic: pay, pattern: prefixed}
              - {principal: User:carol, allow: Read, group: [{{string.Join(", ", Enumerable.Range(0, 8_100))}}]}
              - {principal: User:bob, allow: [Describe, DescribeConfigs], cluster: kafka-cluster}
            topics: { payroll: {}, public: {} }
            """;
        using var directory = new TestDirectory(("a.yaml", yaml));
        using var exported = new TestDirectory();

        var applied = await directory.RunAsync("apply", connection);
        Assert.Contains("the next run with this principal will fail", applied.Error);
        Assert.EndsWith("Applied 8106 changes.\n", applied.Out);

        var refused = await exported.RunAsync("export", connection);
        Assert.Contains("may not see the topics that match the ACLs for pay", refused.Error);
        Assert.Equal((1, 0), (refused.Status, exported.Files.Count));
        using var more = new TestDirectory(("a.yaml", "topics: {more: {}}\nacls: [{principal: User:bob, allow: All, topic: '*'}]"));
        Assert.EndsWith("Nothing was applied.\n", (await more.RunAsync("apply", connection)).Out);
    }
}
