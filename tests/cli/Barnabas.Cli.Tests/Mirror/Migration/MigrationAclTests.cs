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

    [Theory]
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
}
