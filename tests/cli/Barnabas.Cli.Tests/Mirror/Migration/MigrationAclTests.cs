using Barnabas.Cli.Tests.Mirror.Support;
using Barnabas.Cli.Tests.Support;
using Barnabas.Client.Admin;
using Barnabas.Protocol.Acls;

namespace Barnabas.Cli.Tests.Mirror.Migration;

public sealed class MigrationAclTests
{
    [Fact]
    public async Task A_new_topic_without_DescribeConfigs_is_skipped_until_the_grant_and_fails_verification()
    {
        await using var source = await MirroredCluster.StartAsync(
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("allow.everyone.if.no.acl.found", "true")
        );
        await using var target = await MirroredCluster.StartAsync();
        await source.CreateAsync("orders");
        await AllowAsync(AclOperation.Write);
        string[] clusters = ["--from", source.Servers, "--to", target.Servers];
        await using var mirror = RunningMirror.Migration(clusters);
        await mirror.UntilPrintedAsync("Caught up");

        await source.CreateAsync("secret");
        await source.WriteAsync("secret", "1");
        await mirror.UntilPrintedAsync("Skipped topic secret");
        await source.WriteAsync("orders", "1");
        await target.UntilCountAsync(mirror, "orders", 1);
        var verification = await VerbRun.RunAsync(["mirror", .. clusters, "--verify", "--idle-seconds", "0"]);
        Assert.Equal(1, verification.Status);
        Assert.Contains("configuration of topic secret", verification.Out + verification.Error, StringComparison.Ordinal);

        await AllowAsync(AclOperation.All);
        await target.UntilCountAsync(mirror, "secret", 1);
        await mirror.StopAsync();
        Assert.Single(mirror.Output.Split('\n'), line => line.Contains("Skipped topic", StringComparison.Ordinal));

        async Task AllowAsync(AclOperation operation)
        {
            var acl = new AclBinding(ResourceType.Topic, "secret", PatternType.Literal, "User:ANONYMOUS", "*", operation, AclPermissionType.Allow);
            (await source.Admin.CreateAclsAsync([acl])).ThrowIfAnyFailed();
        }
    }

    [Fact]
    public async Task Topics_and_groups_that_ACLs_may_hide_fail_the_verification_unless_they_are_left_out()
    {
        await using var source = await MirroredCluster.StartAsync(
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("allow.everyone.if.no.acl.found", "true")
        );
        await using var target = await MirroredCluster.StartAsync();
        await source.CreateAsync("orders");
        await source.CreateAsync("secret");
        await source.CommitAsync("shop", "orders", 0);
        await AllowAsync((ResourceType.Topic, "secret", "User:other"));
        Assert.Contains("CRITICAL  The source's user may not see the topics that match the ACLs for secret", await VerifyAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain("may not be migrated", await VerifyAsync("--exclude-topics", "secret"), StringComparison.Ordinal);

        await AllowAsync(
            (ResourceType.Topic, "*", "User:other"),
            (ResourceType.Group, "*", "User:other"),
            (ResourceType.Topic, "orders", "User:ANONYMOUS"),
            (ResourceType.Group, "shop", "User:ANONYMOUS"),
            (ResourceType.Cluster, AclBinding.ClusterName, "User:other")
        );
        var restricted = await VerifyAsync();
        Assert.Contains("CRITICAL  The source's user may not see all topics", restricted, StringComparison.Ordinal);
        Assert.Contains("CRITICAL  The source's user may lack the ACLs to see all groups", restricted, StringComparison.Ordinal);
        var selected = await VerifyAsync("--topics", "orders", "--groups", "shop");
        Assert.Contains("Topics are missing on the target: orders", selected, StringComparison.Ordinal);
        Assert.DoesNotContain("may not be migrated", selected, StringComparison.Ordinal);

        async Task AllowAsync(params (ResourceType Type, string Name, string User)[] rules)
        {
            var acls = rules.Select(rule => new AclBinding(
                rule.Type,
                rule.Name,
                PatternType.Literal,
                rule.User,
                "*",
                AclOperation.All,
                AclPermissionType.Allow
            ));
            (await source.Admin.CreateAclsAsync([.. acls])).ThrowIfAnyFailed();
        }

        async Task<string> VerifyAsync(params string[] options) =>
            (await VerbRun.RunAsync(["mirror", "--from", source.Servers, "--to", target.Servers, "--verify", "--idle-seconds", "0", .. options])).Out;
    }

    [Theory]
    [LongScenario]
    [InlineData(true, AclOperation.DescribeConfigs)]
    [InlineData(false, AclOperation.All)]
    [InlineData(false, AclOperation.Write)]
    public async Task A_copied_topic_that_is_denied_is_deferred_and_resumes_without_duplicates(bool isOnSource, AclOperation operation)
    {
        await using var secured = await MirroredCluster.StartAsync(
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("allow.everyone.if.no.acl.found", "true")
        );
        await using var open = await MirroredCluster.StartAsync();
        var (source, target) = isOnSource ? (secured, open) : (open, secured);
        await source.WriteAsync("secret", "1");
        string[] clusters = ["--from", source.Servers, "--to", target.Servers];
        await using (var first = RunningMirror.Migration(clusters))
            await target.UntilCountAsync(first, "secret", 1);
        await source.WriteAsync("secret", "2");
        await source.WriteAsync("orders", "1");
        (await secured.Admin.CreateAclsAsync([Acl(operation, AclPermissionType.Deny), Acl(AclOperation.All, AclPermissionType.Allow)])).ThrowIfAnyFailed();

        await using var mirror = RunningMirror.Migration(clusters);
        await mirror.UntilPrintedAsync("secret");
        await target.UntilCountAsync(mirror, "orders", 1);
        _ = await secured.Admin.DeleteAclsAsync([AclBindingFilter.Any]);

        await target.UntilCountAsync(mirror, "secret", 2);
        await mirror.StopAsync();
        Assert.Equal(["1", "2"], await target.ValuesAsync("secret"));

        static AclBinding Acl(AclOperation operation, AclPermissionType permission) =>
            new(ResourceType.Topic, "secret", PatternType.Literal, "User:ANONYMOUS", "*", operation, permission);
    }

    [Fact]
    public async Task Copy_access_copies_the_selected_ACLs_and_the_quotas_and_lists_the_SCRAM_users()
    {
        (string, string)[] secured = [("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:ANONYMOUS")];
        await using var source = await MirroredCluster.StartAsync(secured);
        await using var target = await MirroredCluster.StartAsync(secured);
        await source.CreateAsync("orders");
        var write = new AclBinding(ResourceType.Topic, "orders", PatternType.Literal, "User:app", "*", AclOperation.Write, AclPermissionType.Allow);
        AclBinding[] copied =
        [
            write,
            write with
            {
                ResourceType = ResourceType.Group,
                ResourceName = "app-",
                PatternType = PatternType.Prefixed,
                Operation = AclOperation.Read,
            },
        ];
        (await source.Admin.CreateAclsAsync([.. copied, write with { ResourceName = "other" }])).ThrowIfAnyFailed();
        foreach (var config in (string[])["producer_byte_rate=1024", "SCRAM-SHA-256=[password=secret]"])
            Assert.Equal(
                0,
                (await VerbRun.RunAsync(["configs", "--bootstrap-server", source.Servers, "--alter", "--user", "app", "--add-config", config])).Status
            );
        string[] arguments = ["--from", source.Servers, "--to", target.Servers, "--topics", "orders", "--copy-access"];
        Assert.Contains(
            "CRITICAL  Not migrated: 2 ACLs",
            (await VerbRun.RunAsync(["mirror", .. arguments, "--verify", "--idle-seconds", "0"])).Out,
            StringComparison.Ordinal
        );

        await using var mirror = RunningMirror.Migration(arguments);
        await mirror.UntilPrintedAsync("1 SCRAM user of the source: app.");

        Assert.Equivalent(copied, await target.Admin.DescribeAclsAsync(AclBindingFilter.Any), strict: true);
        Assert.Equal(1024, (await target.Admin.DescribeClientQuotasAsync([])).Single().Values["producer_byte_rate"]);

        _ = await source.Admin.DeleteAclsAsync([AclBindingFilter.Any]);
        string[] verify = ["mirror", .. arguments, "--verify", "--idle-seconds", "0"];
        var revoked = (await VerbRun.RunAsync(verify)).Out;
        Assert.Contains("CRITICAL  Only the target has the ACL ALLOW WRITE for User:app", revoked, StringComparison.Ordinal);
        Assert.DoesNotContain("Only the target", (await VerbRun.RunAsync([.. verify, "--ignore-principals", "User:app"])).Out, StringComparison.Ordinal);
        var removal = revoked.Split("run: kafka-acls.sh ")[1].Split('\n')[0].Trim().Replace("'", "", StringComparison.Ordinal);
        Assert.Equal(0, (await VerbRun.RunAsync(["acls", .. removal.Split(' ')])).Status);
        Assert.Equal(copied[1], Assert.Single(await target.Admin.DescribeAclsAsync(AclBindingFilter.Any)));
    }

    [Fact]
    public async Task A_promoted_application_keeps_its_access_and_group_settings_and_the_next_one_passes_verification()
    {
        (string, string)[] secured = [("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:ANONYMOUS")];
        await using var source = await MirroredCluster.StartAsync(secured);
        await using var target = await MirroredCluster.StartAsync(secured);
        await source.WriteAsync("a", "1");
        await source.WriteAsync("b", "1");
        var write = new AclBinding(ResourceType.Topic, "a", PatternType.Literal, "User:app", "*", AclOperation.Write, AclPermissionType.Allow);
        var read = write with { Operation = AclOperation.Read };
        AclBinding[] moved = [write, read, write with { ResourceType = ResourceType.TransactionalId }, read with { ResourceType = ResourceType.Group }];
        (await source.Admin.CreateAclsAsync(moved)).ThrowIfAnyFailed();
        string[] clusters = ["--from", source.Servers, "--to", target.Servers];
        await MirrorAsync("Caught up");
        Assert.Equal(0, (await VerbRun.RunAsync(["mirror", "promote", .. clusters, "--topics", "a"])).Status);
        await target.CommitAsync("a", "a", 1);

        _ = await source.Admin.DeleteAclsAsync([AclBindingFilter.Any]);
        var next = write with { ResourceName = "b", Principal = "User:next" };
        (
            await source.Admin.CreateAclsAsync([next, write with { PermissionType = AclPermissionType.Deny }, read with { Principal = "User:new" }])
        ).ThrowIfAnyFailed();
        string[] setting = ["--alter", "--entity-type", "groups", "--entity-name", "a", "--add-config", "consumer.session.timeout.ms=50000"];
        Assert.Equal(0, (await VerbRun.RunAsync(["configs", "--bootstrap-server", source.Servers, .. setting])).Status);
        var output = await MirrorAsync("Settings of group a are withheld");

        Assert.Contains("ACLs are withheld", output, StringComparison.Ordinal);
        Assert.Equivalent(moved.Append(next).ToList(), await target.Admin.DescribeAclsAsync(AclBindingFilter.Any), strict: true);
        var verification = await VerbRun.RunAsync(["mirror", .. clusters, "--copy-access", "--topics", "b", "--verify", "--idle-seconds", "0"]);
        Assert.True(verification.Status == 0, verification.Out);
        Assert.Contains("Settings of group a are withheld", verification.Out, StringComparison.Ordinal);

        async Task<string> MirrorAsync(string expected)
        {
            await using var mirror = RunningMirror.Migration([.. clusters, "--copy-access"]);
            await mirror.UntilPrintedAsync(expected);
            await mirror.StopAsync();
            return mirror.Output;
        }
    }

    [Fact]
    public async Task A_subnet_rule_is_reported_and_fails_verification_until_the_target_can_enforce_it()
    {
        (string, string)[] authorizer =
        [
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("allow.everyone.if.no.acl.found", "true"),
        ];
        await using var source = await MirroredCluster.StartAsync(authorizer);
        await using var target = await MirroredCluster.StartAsync(authorizer);
        await source.CreateAsync("orders");
        await source.WriteAsync("app", "secret");
        string[] add = ["--add", "--topic", "app", "--allow-principal", "User:*", "--deny-principal", "User:a", "--deny-host", "10.0.0.0/8"];
        var rejected = await VerbRun.RunAsync(["acls", "--bootstrap-server", source.Servers, .. add]);
        Assert.Contains("require metadata version 4.4-IV1", rejected.Out + rejected.Error, StringComparison.Ordinal);
        Assert.Empty(await source.Admin.DescribeAclsAsync(AclBindingFilter.Any));
        await UpgradeAsync(source);
        Assert.Equal(0, (await VerbRun.RunAsync(["acls", "--bootstrap-server", source.Servers, .. add])).Status);
        string[] arguments = ["--from", source.Servers, "--to", target.Servers];

        await using (var mirror = RunningMirror.Migration([.. arguments, "--copy-access"]))
        {
            await mirror.UntilPrintedAsync("The target cannot enforce the ACL DENY ALL for User:a from host 10.0.0.0/8 on TOPIC:LITERAL:app");
            await mirror.UntilPrintedAsync("Skipped topic app");

            // Both brokers report that they are open, so the topic without ACLs is copied.
            Assert.Contains("Mirroring 1 topic ", mirror.Output, StringComparison.Ordinal);
        }

        string[] verify = ["mirror", .. arguments, "--copy-access", "--verify", "--idle-seconds", "0"];
        Assert.Matches("CRITICAL  The target cannot enforce .*10.0.0.0/8", (await VerbRun.RunAsync(verify)).Out);
        Assert.Empty(await target.Admin.DescribeAclsAsync(AclBindingFilter.Any));
        Assert.False(await target.HasAsync("app"));
        await UpgradeAsync(target);
        Assert.DoesNotContain("cannot enforce", (await VerbRun.RunAsync(verify)).Out, StringComparison.Ordinal);

        static async Task UpgradeAsync(MirroredCluster cluster) =>
            Assert.Equal(0, (await VerbRun.RunAsync(["features", "--bootstrap-server", cluster.Servers, "upgrade", "--release-version", "4.4"])).Status);
    }
}
