using Barnabas.Client.Metadata;
using Barnabas.EntityFrameworkCore.Outbox;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Hosting;

namespace Barnabas.EntityFrameworkCore.Tests;

public sealed class OrderTests(PostgreSql server)
{
    [Theory, LongScenarioData(Provider.Sqlite), InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task One_SaveChanges_keeps_the_order_of_the_calls(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        var host = await shop.StartRelayAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var (context, outbox) = (scope.ServiceProvider.GetRequiredService<ShopContext>(), scope.ServiceProvider.GetRequiredService<IOutbox<ShopContext>>());
        // The change tracker reuses the slots of detached entities in reverse order.
        var detached = Enumerable.Range(0, 50).Select(_ => context.Add(new Effect())).ToList();
        detached.ForEach(static entry => entry.State = EntityState.Detached);

        var values = Enumerable.Range(0, 1100).Select(static index => $"a{index}").ToList();
        foreach (var (index, value) in values.Index())
            await outbox.AddAsync(Record(value) with { Partition = index % 2 == 0 ? null : 0 });
        await context.SaveChangesAsync();
        await shop.UntilBacklogAsync(0);
        Assert.Equal(values, (await shop.ValuesAsync()).Distinct());
    }

    [Theory, LongScenarioData(Provider.Sqlite), InlineData(Provider.PostgreSql), LongScenarioData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task Three_instances_send_each_record_once_and_each_key_in_order(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        var options = Fast with { MaxBatchSize = 7, LeaseDuration = TimeSpan.FromMinutes(5) };
        var hosts = new[] { await shop.StartRelayAsync(options), await shop.StartRelayAsync(options), await shop.StartRelayAsync(options) };
        await Parallel.ForEachAsync("abc", async (key, _) =>
        {
            for (var index = 0; index < 30; index++)
                await CommitAsync(hosts[(key + index) % hosts.Length], $"{key}{index}");
        });
        await shop.UntilBacklogAsync(0);
        var values = await shop.ValuesAsync();
        foreach (var key in "abc")
            Assert.Equal(Enumerable.Range(0, 30).Select(index => $"{key}{index}"), values.Where(value => value[0] == key));
    }

    [Theory, InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task Overlapping_transactions_that_update_one_row_send_their_records_in_commit_order(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        await shop.InsertAsync(new Product { Id = 1 });
        var host = shop.BuildRelay();
        var (waiting, resume) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        var commands = new Commands(sql => sql.Contains("UPDATE", StringComparison.Ordinal) && waiting.TrySetResult() ? resume.Task : Task.CompletedTask);
        // With one command per batch, the slow save stops between its commands, as it does when it waits for the row lock.
        var slow = shop.Build(kafka =>
            kafka
                .AddOutbox<ShopContext>()
                .Services.AddDbContext<ShopContext>(options =>
                {
                    var relational = RelationalOptionsExtension.Extract(shop.Use(options).AddInterceptors(commands).Options);
                    ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension((dynamic)relational.WithMaxBatchSize(1));
                })
        );
        var second = RenameAsync(slow, "a second");
        await waiting.Task;
        await RenameAsync(host, "a first");
        resume.SetResult();
        await second;

        await host.StartAsync();
        await shop.UntilBacklogAsync(0);
        Assert.Equal(["a first", "a second"], await shop.ValuesAsync());

        static async Task RenameAsync(IHost host, string name)
        {
            await using var scope = host.Services.CreateAsyncScope();
            await scope.ServiceProvider.GetRequiredService<IOutbox<ShopContext>>().AddAsync(Record(name));
            await scope.ServiceProvider.GetRequiredService<ShopContext>().Update(new Product { Id = 1, Name = name }).Context.SaveChangesAsync();
        }
    }

    [Fact]
    public async Task A_row_that_becomes_visible_after_a_higher_ID_is_sent()
    {
        await using var shop = await CreateAsync(Provider.PostgreSql, server);
        var host = await shop.StartRelayAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var context = scope.ServiceProvider.GetRequiredService<ShopContext>();
        await using var transaction = await context.Database.BeginTransactionAsync();
        await scope.ServiceProvider.GetRequiredService<IOutbox<ShopContext>>().AddAsync(Record("a1"));
        await context.SaveChangesAsync();

        await CommitAsync(host, "b2");
        await shop.UntilBacklogAsync(0);
        await transaction.CommitAsync();
        await shop.UntilBacklogAsync(0);
        Assert.Equal(["b2", "a1"], (await shop.ValuesAsync()).Distinct());
    }

    [Theory, InlineData(Provider.Sqlite), InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task A_relay_that_resumes_without_its_lease_only_repeats_records_and_deletes_no_reused_ID(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        var options = Fast with { LeaseDuration = TimeSpan.FromHours(1) };
        using var pause = new PausingPartitioner();
        var paused = shop.Build(
            kafka =>
                kafka
                    .AddOutbox<ShopContext>(options)
                    .ConfigureClients(client => client is ProducerOptions producer ? producer with { Partitioner = pause } : client),
            "Producer:RequestTimeout=110000"
        );
        await CommitAsync(paused, "a1", "a2");
        await paused.StartAsync();
        await pause.Reached.Task;

        // The paused relay does not notice the takeover.
        await shop.QueryAsync(static context => context.Set<OutboxLease>().ExecuteDeleteAsync());
        var successor = shop.BuildRelay(options);
        await CommitAsync(successor, "a3");
        await successor.StartAsync();
        await shop.UntilBacklogAsync(0);
        await successor.StopAsync();
        await shop.ExecuteAsync(
            provider switch
            {
                Provider.Sqlite => "delete from sqlite_sequence",
                Provider.PostgreSql => """truncate "OutboxMessage" restart identity""",
                _ => "truncate OutboxMessage",
            }
        );
        await CommitAsync(paused, "a4", "a5");
        Assert.Equal(1, await shop.QueryAsync(static context => context.Set<OutboxMessage>().MinAsync(static row => row.Id)));

        pause.Resume.Set();
        await shop.UntilBacklogAsync(0);
        var records = await shop.ReadAsync();
        Assert.Equal(["a1", "a2", "a3", "a1", "a2", "a4", "a5"], records.Select(static record => record.Value));
        Assert.Equal(["a1", "a2", "a3", "a4", "a5"], records.DistinctBy(static one => HeaderOf(one, "Message-Id")).Select(static record => record.Value));
    }

    [Fact]
    public async Task Another_instance_takes_over_from_a_hung_relay_which_then_drops_its_batch()
    {
        await using var shop = await CreateAsync(Provider.PostgreSql, server);
        var options = Fast with { LeaseDuration = TimeSpan.FromMilliseconds(500) };
        var (reached, resume) = (new TaskCompletionSource(), new TaskCompletionSource());
        var commands = new Commands(sql =>
        {
            if (sql.Contains("KeyHash", StringComparison.Ordinal) && sql.Contains("ORDER BY", StringComparison.Ordinal))
                reached.TrySetResult();
            return reached.Task.IsCompleted ? resume.Task : Task.CompletedTask;
        });
        var hung = shop.Build(kafka => commands.AddTo(kafka.AddOutbox<ShopContext>(options).Services));
        await CommitAsync(hung, "a1", "a2");
        await hung.StartAsync();
        await reached.Task;

        await shop.StartRelayAsync();
        await shop.UntilBacklogAsync(0);
        resume.SetResult();
        await hung.StopAsync();
        Assert.Equal(["a1", "a2"], (await shop.ValuesAsync()).Distinct());
    }

    [Theory, InlineData(Provider.Sqlite), InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task A_lease_expires_by_elapsed_time_whatever_the_clocks_show(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        var services = shop.BuildRelay().Services;
        var (slow, fast) = (new Clock(DateTimeOffset.UnixEpoch), new Clock(DateTimeOffset.UnixEpoch.AddYears(90)));
        var (owner, other) = (
            new RelayLease<ShopContext>(TimeSpan.FromSeconds(10), slow, services),
            new RelayLease<ShopContext>(TimeSpan.FromSeconds(1), fast, services)
        );
        Assert.True(await owner.TryAcquireAsync(default));
        Assert.False(await TryTakeOverAfterAsync(seconds: 0));
        Assert.False(await TryTakeOverAfterAsync(seconds: 9));
        Assert.True(await owner.TryRenewAsync(default));
        Assert.False(await TryTakeOverAfterAsync(seconds: 9));
        Assert.True(await TryTakeOverAfterAsync(seconds: 10));

        Assert.Equal(TimeSpan.Zero, owner.Remaining);
        Assert.False(await owner.TryRenewAsync(default));
        await owner.ReleaseAsync(default);
        Assert.False(await owner.TryAcquireAsync(default));
        await other.ReleaseAsync(default);
        Assert.True(await owner.TryAcquireAsync(default));

        Task<bool> TryTakeOverAfterAsync(int seconds)
        {
            slow.Seconds = fast.Seconds += seconds;
            return other.TryAcquireAsync(default);
        }
    }

    private sealed class Clock(DateTimeOffset start) : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;

        public override DateTimeOffset GetUtcNow() => start.AddSeconds(Seconds);
    }

    private sealed class PausingPartitioner : IPartitioner, IDisposable
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ManualResetEventSlim Resume { get; } = new();

        public int Partition(TopicMetadata topic, bool hasKey, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            Reached.TrySetResult();
            Resume.Wait();
            return 0;
        }

        public void Dispose() => Resume.Set();
    }
}
