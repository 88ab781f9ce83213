using System.Data;
using System.Data.Common;
using Barnabas.Client.Consumer;
using Barnabas.EntityFrameworkCore.Inbox;
using Barnabas.Hosting;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace Barnabas.EntityFrameworkCore.Tests;

public sealed class InboxTests(PostgreSql server)
{
    internal static Task AddEffectAsync(ConsumeResult<string, string> record, IServiceProvider services, CancellationToken cancellationToken)
    {
        services.GetRequiredService<ShopContext>().Add(new Effect { Name = record.Value });
        return Task.CompletedTask;
    }

    [Theory, LongScenarioData(Provider.Sqlite), InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task Each_group_handles_a_message_once_and_can_use_the_outbox_in_its_transaction(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        await shop.CreateTopicAsync("replies");
        var longId = new string('\0', 100_000);
        await shop.ProduceAsync(WithId("a1", "1"), WithId("a1", "1"), WithId("a2", longId), WithId("a2", longId), Record("a3"), Record("a3"), Record("end"));
        var calls = 0;
        await shop.StartAsync(kafka =>
            kafka
                .AddOutbox<ShopContext>(Fast)
                .AddInbox<ShopContext>("orders")
                .AddInbox<ShopContext>()
                .AddHandler<string, string>("orders", async (record, services, token) =>
                {
                    await AddEffectAsync(record, services, token);
                    await services
                        .GetRequiredService<IOutbox<ShopContext>>()
                        .AddAsync(Record(record.Value, "replies") with { Headers = record.Headers }, token);
                    if (++calls > 1)
                        return;
                    await services.GetRequiredService<ShopContext>().SaveChangesAsync(token);
                    throw new InvalidOperationException("The first attempt fails after saving.");
                })
        );
        string[] expected = ["a1", "a2", "a3", "a3", "end"];
        await UntilEffectAsync(shop, "end");
        await shop.UntilBacklogAsync(0);
        Assert.Equal(expected, await shop.EffectsAsync());
        Assert.Equal(expected, (await shop.ReadAsync("replies")).DistinctBy(static one => HeaderOf(one, "Message-Id")).Select(static one => one.Value));

        await shop.StartAsync(
            static kafka => kafka.AddInbox<ShopContext>().AddHandler<string, string>("orders", AddEffectAsync),
            $"GroupId={new string('g', 300)}"
        );
        await Wait.UntilAsync(async () => await shop.CountAsync<Effect>() == 10);
        Assert.Equal([.. expected, .. expected], await shop.EffectsAsync());
    }

    [Theory, InlineData(Provider.Sqlite), InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task A_batch_handler_receives_only_new_records(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        await shop.ProduceAsync(WithId("a1", "1"), WithId("a2", "2"), WithId("a1", "1"));
        await shop.StartAsync(static kafka =>
            kafka
                .AddInbox<ShopContext>()
                .AddBatchHandler<string, string>("orders", static (records, services, token) =>
                    Task.WhenAll(records.Select(one => AddEffectAsync(one, services, token)))
                )
        );
        await UntilEffectAsync(shop, "a2");
        await shop.ProduceAsync(WithId("a2", "2"), WithId("a3", "3"), WithId("a1", "1"), Record("end"));
        await UntilEffectAsync(shop, "end");
        Assert.Equal(["a1", "a2", "a3", "end"], await shop.EffectsAsync());
    }

    [Theory]
    [InlineData(Provider.Sqlite, IsolationLevel.Unspecified)]
    [InlineData(Provider.PostgreSql, IsolationLevel.Unspecified)]
    [InlineData(Provider.MariaDb, IsolationLevel.Unspecified)]
    [InlineData(Provider.MySql, IsolationLevel.Unspecified)]
    [InlineData(Provider.PostgreSql, IsolationLevel.Serializable)]
    public async Task A_concurrent_duplicate_is_skipped_without_a_failure(Provider provider, IsolationLevel isolation)
    {
        await using var shop = await CreateAsync(provider, server);
        await shop.CreateTopicAsync("wide", partitions: 2);
        await shop.ProduceAsync([
            .. Enumerable.Range(0, 4).Select(static index => (index < 2 ? WithId("a1", "1") : Record("a-end")) with { Topic = "wide", Partition = index % 2 }),
        ]);
        var (checks, bothChecked) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await shop.StartAsync(kafka =>
        {
            kafka
                .AddInbox<ShopContext>(new InboxOptions { IsolationLevel = isolation })
                .AddHandler<string, string>("wide", AddEffectAsync, new() { Concurrency = 2, Attempts = 1 });
            // Neither call begins its transaction until both have found no row.
            var barrier = new Transactions(starting: () =>
            {
                if (Interlocked.Increment(ref checks) == 2)
                    bothChecked.SetResult();
                return bothChecked.Task;
            });
            kafka.Services.AddDbContext<ShopContext>(options => shop.Use(options, retries: isolation == IsolationLevel.Serializable).AddInterceptors(barrier));
        });
        await Wait.UntilAsync(async () => (await shop.EffectsAsync()).Count(static name => name == "a-end") == 2);
        Assert.Single(await shop.EffectsAsync(), "a1");
        Assert.DoesNotContain(shop.Logged, static line => line.StartsWith("Failed to handle", StringComparison.Ordinal));
    }

    [Theory, InlineData(Provider.Sqlite), InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task A_unique_violation_of_the_application_is_a_failure_and_not_a_duplicate(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        await shop.CreateTopicAsync("failed");
        await shop.ProduceAsync(WithId("a1", "1"), WithId("a1", "2"));
        await shop.StartAsync(static kafka =>
            kafka
                .AddInbox<ShopContext>()
                .AddHandler<string, string>(
                    "orders",
                    static (record, services, _) => Task.FromResult(services.GetRequiredService<ShopContext>().Add(new Effect { UniqueName = record.Value })),
                    new() { Attempts = 1, DeadLetterTopic = "failed" }
                )
        );
        await Wait.UntilAsync(async () => (await shop.ReadAsync("failed")).Count > 0);
        Assert.Equal("2", HeaderOf((await shop.ReadAsync("failed"))[0], "Message-Id"));
        Assert.Equal(1, await shop.CountAsync<InboxMessage>());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_serialization_failure_and_an_unconfirmed_commit_cause_one_effect(bool retries)
    {
        await using var shop = await CreateAsync(Provider.PostgreSql, server);
        await shop.ExecuteAsync("""insert into "Effects" ("Name") values ('shared')""");
        await shop.ProduceAsync(WithId("a1", "1"), Record("end"));
        var (calls, commits) = (0, 0);
        await shop.StartAsync(kafka =>
        {
            kafka.AddInbox<ShopContext>(new InboxOptions { IsolationLevel = IsolationLevel.RepeatableRead });
            kafka.AddHandler<string, string>("orders", HandleAsync, retries ? new() { Attempts = 1 } : null);
            var lostResponse = new Transactions(committed: () =>
                ++commits == 1 ? throw new NpgsqlException("The response was lost.", new IOException()) : Task.CompletedTask
            );
            kafka.Services.AddDbContext<ShopContext>(options => shop.Use(options, retries).AddInterceptors(lostResponse));
        });
        await UntilEffectAsync(shop, "end");
        Assert.Equal(["changed a1 end", "a1", "end"], await shop.EffectsAsync());
        Assert.Equal(3, calls);

        async Task HandleAsync(ConsumeResult<string, string> record, IServiceProvider services, CancellationToken token)
        {
            (await services.GetRequiredService<ShopContext>().Effects.SingleAsync(static effect => effect.Id == 1, token)).Name += $" {record.Value}";
            await AddEffectAsync(record, services, token);
            if (++calls == 1)
                await shop.ExecuteAsync("""update "Effects" set "Name" = 'changed'""");
        }
    }

    [Fact]
    public async Task A_transaction_that_PostgreSQL_has_aborted_is_a_failure_although_the_handler_returns()
    {
        await using var shop = await CreateAsync(Provider.PostgreSql, server);
        await shop.ProduceAsync(Record("a1"), Record("end"));
        var calls = 0;
        await shop.StartAsync(kafka =>
            kafka
                .AddInbox<ShopContext>()
                .AddHandler<string, string>("orders", async (record, services, token) =>
                {
                    var context = services.GetRequiredService<ShopContext>();
                    await AddEffectAsync(record, services, token);
                    await context.SaveChangesAsync(token);
                    if (++calls == 1)
                        await Assert.ThrowsAsync<PostgresException>(() => context.Database.ExecuteSqlRawAsync("select 1 / 0", token));
                })
        );
        await UntilEffectAsync(shop, "end");
        Assert.Equal(["a1", "end"], await shop.EffectsAsync());
    }

    [Theory, InlineData(Provider.Sqlite), InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    public async Task Expired_rows_are_deleted(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        await shop.QueryAsync(static context =>
        {
            context.AddRange(
                Enumerable.Range(0, 1002).Select(static index => new InboxMessage { Id = Guid.NewGuid(), ExpiresAt = index == 0 ? long.MaxValue : index })
            );
            return context.SaveChangesAsync();
        });
        await shop.ProduceAsync(Record("a1"));
        var options = new InboxOptions { Retention = TimeSpan.FromSeconds(1) };
        await shop.StartAsync(kafka => kafka.AddInbox<ShopContext>(options).AddHandler<string, string>("orders", AddEffectAsync));
        await UntilEffectAsync(shop, "a1");
        await Wait.UntilAsync(async () => await shop.CountAsync<InboxMessage>() == 1);
        Assert.Equal(long.MaxValue, (await shop.QueryAsync(static context => context.Set<InboxMessage>().SingleAsync())).ExpiresAt);
    }

    [Fact]
    public void Forwarded_headers_and_reused_offsets_do_not_make_a_record_a_duplicate()
    {
        Assert.Equal(Of(id: "1"), Of(id: "1", partition: 1, offset: 9, timestamp: 9));
        Assert.Distinct([
            Of(id: "1"),
            Of(id: "2"),
            Of(id: "1", group: "other"),
            Of(id: "1", topic: "other"),
            Of(id: "1", key: [1]),
            Of(id: "1", value: [1]),
            Of(id: "1", value: []),
        ]);
        Assert.Equal(Of(), Of(id: ""));
        Assert.Distinct([Of(), Of(partition: 1), Of(offset: 1), Of(timestamp: 1), Of(value: [1])]);
        // Stored rows depend on this value.
        Assert.Equal(Guid.Parse("e74bdc69-e0af-0328-ed3b-8e683433b7f6"), Of(id: "1"));

        static Guid Of(
            string? id = null,
            string group = "g",
            string topic = "t",
            int partition = 0,
            long offset = 0,
            long timestamp = 0,
            byte[]? key = null,
            byte[]? value = null
        ) => MessageIdentity.Of(group, new(new(topic, partition), offset, key, value, timestamp, id is null ? [] : [Header("Message-Id", id)]));
    }

    private static ProducerRecord<string, string> WithId(string value, string id) => Record(value) with { Headers = [Header("Message-Id", id)] };

    private static Task UntilEffectAsync(Shop shop, string name) => Wait.UntilAsync(async () => (await shop.EffectsAsync()).Contains(name));

    private sealed class Transactions(Func<Task>? starting = null, Func<Task>? committed = null) : DbTransactionInterceptor
    {
        public override async ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
            DbConnection connection,
            TransactionStartingEventData eventData,
            InterceptionResult<DbTransaction> result,
            CancellationToken cancellationToken = default
        )
        {
            await (starting?.Invoke() ?? Task.CompletedTask);
            return result;
        }

        public override Task TransactionCommittedAsync(
            DbTransaction transaction,
            TransactionEndEventData eventData,
            CancellationToken cancellationToken = default
        ) => committed?.Invoke() ?? Task.CompletedTask;
    }
}
