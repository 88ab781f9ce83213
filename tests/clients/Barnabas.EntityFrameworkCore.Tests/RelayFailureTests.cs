using Barnabas.Client.Admin;
using Barnabas.EntityFrameworkCore.Outbox;
using Barnabas.Protocol.Acls;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Barnabas.EntityFrameworkCore.Tests;

public sealed class RelayFailureTests(PostgreSql server)
{
    [Theory, InlineData(Provider.Sqlite), LongScenarioData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task A_row_that_the_broker_rejects_blocks_only_its_key_until_it_is_deleted(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        await shop.CreateTopicAsync("small", configs: new() { ["max.message.bytes"] = "2000" });
        var host = shop.BuildRelay(Fast with { MaxBatchSize = 5 });
        string[] values = ["a1", "b1", "a" + new string('2', 3000), "a3", "b2", "a4", "a5", "a6", "a7", "a8", "b3"];
        await CommitAsync(host, [.. values.Select(static value => Record(value, "small")), Record("a9")]);
        await host.StartAsync();

        await shop.UntilBacklogAsync(7);
        await Wait.UntilAsync(() => shop.Logged.Count(static line => line.StartsWith("Failed to send row 3 ", StringComparison.Ordinal)) > 1);
        Assert.Equal(["a1", "b1", "b2", "b3"], (await shop.ValuesAsync("small")).Distinct());
        Assert.Equal(["a9"], (await shop.ValuesAsync()).Distinct());
        var health = await HealthAsync(host);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.StartsWith("Row 3 of the outbox of ShopContext blocks its key in small: ", health.Description, StringComparison.Ordinal);

        await shop.ExecuteAsync("""delete from "OutboxMessage" where "Id" = 3""");
        await shop.UntilBacklogAsync(0);
        Assert.Equal(["a1", "b1", "b2", "b3", "a3", "a4", "a5", "a6", "a7", "a8"], (await shop.ValuesAsync("small")).Distinct());
        await UntilHealthAsync(host, HealthStatus.Healthy);
    }

    [Fact]
    public async Task Invalid_and_corrupt_rows_block_only_their_keys()
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await shop.CreateTopicAsync("compact", configs: new() { ["cleanup.policy"] = "compact", ["message.timestamp.before.max.ms"] = "3600000" });
        var host = shop.BuildRelay();
        var records = ((string[])["a1", "b1", "c1", "d1", "e1", "a2", "b2", "c2", "d2", "e2"]).Select(static value => Record(value, "compact")).ToArray();
        (records[0], records[1], records[3]) = (records[0] with { Partition = 7 }, records[1] with { Timestamp = 1 }, records[3] with { Key = null! });
        await CommitAsync(host, records);
        await shop.ExecuteAsync("""update "OutboxMessage" set "Headers" = x'7fffffff' where "Id" = 3""");
        await host.StartAsync();

        await shop.UntilBacklogAsync(7);
        Assert.Equal(["e1", "d2", "e2"], (await shop.ValuesAsync("compact")).Distinct());
        await Wait.UntilAsync(async () => (await HealthAsync(host)).Description!.Split("blocks its key").Length == 5);
    }

    [Theory, LongScenarioData(Provider.Sqlite), InlineData(Provider.PostgreSql), LongScenarioData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task A_missing_topic_blocks_no_other_topic_and_is_sent_after_its_creation(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        var host = await shop.StartRelayAsync(Fast with { MaxBatchSize = 2 });
        await CommitAsync(host, Record("a1", "later"), Record("b1", "later"), Record("a2", "later"), Record("a3"));
        await shop.UntilBacklogAsync(3);
        Assert.Contains("blocks its topic in later: The topic does not exist.", (await HealthAsync(host)).Description, StringComparison.Ordinal);

        await shop.CreateTopicAsync("later");
        await shop.UntilBacklogAsync(0);
        Assert.Equal(["a1", "b1", "a2"], (await shop.ValuesAsync("later")).Distinct());
        await UntilHealthAsync(host, HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_topic_that_is_deleted_while_in_use_blocks_no_other_topic()
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await shop.CreateTopicAsync("deleted");
        var host = await shop.StartRelayAsync(Fast with { MaxBatchSize = 1 }, "Producer:RequestTimeout=2000");
        await CommitAsync(host, Record("a1", "deleted"));
        await shop.UntilBacklogAsync(0);
        await shop.Admin.DeleteTopicsAsync(["deleted"]);
        await Wait.UntilAsync(async () => (await shop.Admin.ListTopicsAsync()).All(static topic => topic.Name != "deleted"));

        await CommitAsync(host, Record("a2", "deleted"), Record("a3"));
        await shop.UntilBacklogAsync(1);
        Assert.Equal(["a3"], (await shop.ValuesAsync()).Distinct());
        Assert.Contains("blocks its topic in deleted", (await HealthAsync(host)).Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unauthorized_topic_blocks_no_other_topic()
    {
        var properties = new Dictionary<string, string>
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["allow.everyone.if.no.acl.found"] = "true",
        };
        await using var shop = await CreateAsync(Provider.Sqlite, server, properties: properties);
        await shop.CreateTopicAsync("readonly");
        var acl = new AclBinding(ResourceType.Topic, "readonly", PatternType.Literal, "User:ANONYMOUS", "*", AclOperation.Read, AclPermissionType.Allow);
        Assert.Null((await shop.Admin.CreateAclsAsync([acl])).Values.Single().Error);
        await Wait.UntilAsync(async () => !(await shop.Admin.DescribeConfigsAsync([new(ConfigResourceType.Topic, "readonly")])).Values.Single().IsSuccess);
        var host = await shop.StartRelayAsync(Fast with { MaxBatchSize = 2 });
        await CommitAsync(host, Record("a1", "readonly"), Record("b1", "readonly"), Record("a2"));
        await shop.UntilBacklogAsync(2);
        Assert.Equal(["a2"], (await shop.ValuesAsync()).Distinct());
        Assert.Contains("blocks its topic in readonly: Not authorized", (await HealthAsync(host)).Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_instance_that_cannot_reach_the_cluster_keeps_running_and_yields_the_lease()
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        var options = Fast with { LeaseDuration = TimeSpan.FromHours(1) };
        // The test's own listener accepts connections and never responds.
        using var silent = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        silent.Start();
        var isolated = await shop.StartRelayAsync(options, $"BootstrapServers={silent.LocalEndpoint}", "Producer:RequestTimeout=300");
        await CommitAsync(isolated, "a1", "a2");
        await Wait.UntilAsync(() => shop.Logged.Any(static line => line.StartsWith("Failed to relay the outbox", StringComparison.Ordinal)));

        await shop.StartRelayAsync(options);
        await shop.UntilBacklogAsync(0);
        Assert.Equal(["a1", "a2"], await shop.ValuesAsync());
        Assert.False(isolated.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public async Task A_broker_restart_loses_and_reorders_nothing()
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        var host = await shop.StartRelayAsync(Fast with { MaxBatchSize = 3 });
        var values = Enumerable.Range(0, 90).Select(static index => $"a{index}").ToArray();
        await CommitAsync(host, values[..60]);
        await Wait.UntilAsync(async () => await shop.CountAsync<OutboxMessage>() < 60);
        await Task.WhenAll(shop.Broker.RestartAsync(), CommitAsync(host, values[60..]));
        await shop.UntilBacklogAsync(0);
        Assert.Equal(values, (await shop.ValuesAsync()).Distinct());
    }

    [Fact]
    public async Task Database_failures_are_reported_and_retried_without_sending_acknowledged_rows_again()
    {
        await using var shop = await CreateAsync(Provider.PostgreSql, server, createsTables: false);
        var deletes = 0;
        var commands = new Commands(sql =>
            sql.StartsWith("DELETE", StringComparison.Ordinal) && ++deletes < 3
                ? shop.ExecuteAsync(
                    "select pg_terminate_backend(pid, 60000) from pg_stat_activity where datname = current_database() and application_name = 'relay'"
                )
                : Task.CompletedTask
        );
        var connectionString = await shop.QueryAsync(static context => Task.FromResult(context.Database.GetConnectionString()));
        var host = await shop.StartAsync(kafka =>
            kafka
                .AddOutbox<ShopContext>(Fast with { MaxBatchSize = 1, LeaseDuration = TimeSpan.FromMinutes(5) })
                .Services.AddDbContext<ShopContext>(options =>
                    AllowManyProviders(options).UseNpgsql($"{connectionString};Application Name=relay").AddInterceptors(commands)
                )
        );
        await UntilHealthAsync(host, HealthStatus.Degraded);
        Assert.Contains("\"OutboxMessage\" does not exist", (await HealthAsync(host)).Description, StringComparison.Ordinal);

        await shop.QueryAsync(static context => context.Database.EnsureCreatedAsync());
        await CommitAsync(host, "a1", "a2", "a3");
        await shop.UntilBacklogAsync(0);
        Assert.True(deletes >= 3);
        Assert.Equal(["a1", "a2", "a3"], await shop.ValuesAsync());
        await UntilHealthAsync(host, HealthStatus.Healthy);
    }

    [Fact]
    public async Task Stopping_the_host_releases_the_lease()
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        var host = await shop.StartRelayAsync();
        await CommitAsync(host, Record("a1") with { Partition = 7 });
        await UntilHealthAsync(host, HealthStatus.Degraded);
        await host.StopAsync();
        Assert.Null((await shop.QueryAsync(static context => context.Set<OutboxLease>().SingleAsync(static lease => lease.Id == 1))).Owner);
    }

    [Fact]
    public void Blocked_rows_back_off_exponentially_and_their_number_is_limited()
    {
        var (blocked, now) = (new BlockedRows(), TimeSpan.Zero);
        List<double> delays = [];
        for (var attempt = 0; attempt < 8; attempt++)
        {
            blocked.Apply(long.MaxValue, Failed(1, "orders", key: 1), now, now);
            Assert.Equal([1], blocked.Exclusions(now).Keys);
            delays.Add(blocked.UntilNextRetry(now).TotalSeconds);
            now += blocked.UntilNextRetry(now);
            Assert.Empty(blocked.Exclusions(now).Keys);
        }
        Assert.Equal([0.5, 1, 2, 4, 8, 16, 30, 30], delays);

        for (var key = 1; key <= BlockedRows.MaxKeys + 5; key++)
            blocked.Apply(long.MaxValue, Failed(key, "orders", key), now, now);
        Assert.Equal(BlockedRows.MaxKeys, blocked.Exclusions(now).Keys.Length);
        Assert.Equal(["orders"], blocked.Exclusions(now).Topics);
    }

    [Fact]
    public void Topics_that_time_out_in_turn_leave_time_for_other_topics()
    {
        var blocked = new BlockedRows();
        blocked.Apply(1, Failed(1, "first", null), TimeSpan.Zero, TimeSpan.FromSeconds(30));
        blocked.Apply(2, Failed(2, "second", null), TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(60));
        Assert.Equal(["first", "second"], blocked.Exclusions(TimeSpan.FromSeconds(89)).Topics);
        Assert.Equal(["second"], blocked.Exclusions(TimeSpan.FromSeconds(90)).Topics);
    }

    private static SendResult Failed(long id, string topic, long? key) => new([], [new() { Id = id }], [new(id, topic, key, "Failed.")]);

    private static Task UntilHealthAsync(IHost host, HealthStatus status) => Wait.UntilAsync(async () => (await HealthAsync(host)).Status == status);
}
