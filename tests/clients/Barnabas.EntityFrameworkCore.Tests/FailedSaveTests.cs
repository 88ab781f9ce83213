using System.Text.Json;
using System.Transactions;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Barnabas.EntityFrameworkCore.Tests;

/// <summary>The record of a failed save or transaction is stored with its own changes, or the next save throws.</summary>
public sealed class FailedSaveTests(PostgreSql server)
{
    private const string Clear = "ChangeTracker.Clear()";

    [Theory]
    [InlineData("client wins", true), InlineData("client wins and audits", true), InlineData("reload and set the same values", true)]
    [InlineData("reload", false), InlineData("reload and note", false), InlineData("reload and decide again", false), InlineData("detach and audit", false)]
    [InlineData("client wins with another tag", false), InlineData("client wins with another size", false), InlineData("client wins with another price", false)]
    public async Task The_save_after_a_conflict_repeats_the_changes_or_throws(string resolution, bool isStored)
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server, createsTables: false);
        var host = shop.Build(kafka => kafka.AddOutbox<StockContext>().Services.AddDbContext<StockContext>(options => shop.Use(options)));
        await using var other = host.Services.CreateAsyncScope();
        var rival = other.ServiceProvider.GetRequiredService<StockContext>();
        await rival.Database.EnsureCreatedAsync();
        await rival.Add(new Item { Stock = 10 }).Context.SaveChangesAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var context = scope.ServiceProvider.GetRequiredService<StockContext>();
        var item = await context.Set<Item>().SingleAsync();
        var entry = context.Entry(item);
        await rival.Set<Item>().ExecuteUpdateAsync(static set => set.SetProperty(static row => row.Stock, 5));
        (item.Stock, item.Status, item.Price.Currency) = (9, "reserved", "USD");
        if (resolution.StartsWith("client wins", StringComparison.Ordinal))
            (item.Size.Width, item.Tags) = (2, [new() { Name = "held" }]);
        await scope.ServiceProvider.GetRequiredService<IOutbox<StockContext>>().AddAsync(Record("a reserved"));
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => context.SaveChangesAsync());

        if (resolution.StartsWith("client wins", StringComparison.Ordinal))
            entry.Property(static one => one.Stock).OriginalValue = 5;
        else if (resolution.StartsWith("reload", StringComparison.Ordinal))
            await entry.ReloadAsync();
        else
            (entry.State, context.Entry(item.Price).State) = (EntityState.Detached, EntityState.Detached);
        _ = resolution switch
        {
            "reload and set the same values" => (item.Stock, item.Status, item.Tags) = (9, "reserved", []),
            "reload and decide again" => (item.Stock, item.Status) = (4, "reserved"),
            "reload and note" => item.Status = "not reserved",
            "client wins and audits" or "detach and audit" => context.Add(new Effect()),
            "client wins with another tag" => item.Tags[0].Name = "free",
            "client wins with another size" => item.Size.Width = 3,
            "client wins with another price" => item.Price.Currency = "KRW",
            _ => (object?)null,
        };

        await (isStored ? context.SaveChangesAsync() : SaveTests.AssertRemedyAsync(() => context.SaveChangesAsync(), Clear));
        var stock = await rival.Set<Item>().Select(static row => row.Stock).SingleAsync();
        Assert.Equal(isStored ? (1, 9) : (0, 5), (await shop.CountAsync<OutboxMessage>(), stock));
        await scope.DisposeAsync();
        Assert.Empty(shop.Logged);
    }

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, false)]
    public async Task A_commit_does_not_omit_the_record_of_a_failed_save(bool detaches, bool clears)
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await shop.InsertAsync(new Product { Id = 1 });
        var host = shop.Build(kafka =>
            kafka.AddOutbox<ShopContext>().Services.AddDbContext<ShopContext>(options => shop.Use(options).AddInterceptors(new ReplacingErrors()))
        );
        await using var scope = host.Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        await using var transaction = await context.Database.BeginTransactionAsync();
        await context.Products.ExecuteUpdateAsync(static set => set.SetProperty(static row => row.Name, "new"));
        await outbox.AddAsync(Record("a1"));
        var entry = context.Add(new Product { Id = 1 });
        await Assert.ThrowsAsync<FormatException>(() => context.SaveChangesAsync());
        if (detaches)
            entry.State = EntityState.Detached;
        if (clears)
        {
            context.ChangeTracker.Clear();
            await outbox.AddAsync(Record("a1"));
        }

        await (clears ? transaction.CommitAsync() : SaveTests.AssertRemedyAsync(() => transaction.CommitAsync(), Clear));
        await transaction.DisposeAsync();
        Assert.Equal(clears ? (1, "new") : (0, ""), (await shop.CountAsync<OutboxMessage>(), (await context.Products.AsNoTracking().SingleAsync()).Name));
    }

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public async Task A_record_that_was_pending_in_a_rolled_back_transaction_fails_the_next_save(bool isAddedBefore, bool savesInTransaction)
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await using var scope = shop.BuildRelay().Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        await (isAddedBefore ? outbox.AddAsync(Record("a1")) : Task.CompletedTask);
        await using (await context.Database.BeginTransactionAsync())
        {
            await context.Products.ExecuteDeleteAsync();
            await (isAddedBefore ? Task.CompletedTask : outbox.AddAsync(Record("a1")));
        }

        await using var next = savesInTransaction ? await context.Database.BeginTransactionAsync() : null;
        await SaveTests.AssertRemedyAsync(() => context.Add(new Effect()).Context.SaveChangesAsync(), Clear);
    }

    [Theory, InlineData("repeats"), InlineData("adds again"), InlineData("clears")]
    public async Task A_transaction_does_not_commit_without_the_earlier_record_that_its_first_attempt_has_taken(string retry)
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await using var scope = shop.BuildRelay().Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        await outbox.AddAsync(Record("a1"));
        await using (await context.Database.BeginTransactionAsync())
            await context.SaveChangesAsync();
        // A log of the failure does not repeat the transaction.
        await context.Add(new Effect()).Context.SaveChangesAsync();
        if (retry == "clears")
            context.ChangeTracker.Clear();
        await (retry == "adds again" ? outbox.AddAsync(Record("a1")) : Task.CompletedTask);

        await using (var transaction = await context.Database.BeginTransactionAsync())
        {
            await (retry == "repeats" ? Task.CompletedTask : context.SaveChangesAsync());
            await (retry == "repeats" ? SaveTests.AssertRemedyAsync(() => transaction.CommitAsync(), "inside the transaction") : transaction.CommitAsync());
        }
        Assert.Equal(retry == "adds again" ? 1 : 0, await shop.CountAsync<OutboxMessage>());
    }

    [Fact]
    public async Task A_savepoint_does_not_separate_a_record_from_its_changes()
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await using var scope = shop.BuildRelay().Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        await using var transaction = await context.Database.BeginTransactionAsync();
        await outbox.AddAsync(Record("a kept"));
        await SaveTests.AssertRemedyAsync(() => transaction.CreateSavepointAsync("optional"), "before the savepoint");
        await context.SaveChangesAsync();
        await transaction.CreateSavepointAsync("optional");
        await outbox.AddAsync(Record("a undone"));
        await transaction.RollbackToSavepointAsync("optional");

        await SaveTests.AssertRemedyAsync(() => context.SaveChangesAsync(), Clear);
        await SaveTests.AssertRemedyAsync(() => transaction.CommitAsync(), Clear);
        context.ChangeTracker.Clear();
        await transaction.CommitAsync();
        Assert.Equal("a kept"u8.ToArray(), (await context.Set<OutboxMessage>().SingleAsync()).Value);
    }

    [Fact]
    public async Task A_retry_without_a_transaction_does_not_add_its_record_twice_and_is_still_logged()
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        List<string> logged = [];
        var host = shop.Build(kafka =>
            kafka
                .AddOutbox<ShopContext>()
                .Services.AddDbContext<ShopContext>(options => shop.Use(options).LogTo(logged.Add, [CoreEventId.ExecutionStrategyRetrying]))
        );
        await using var scope = host.Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        var running = new RetryOnTimeout(context).ExecuteAsync(async () =>
        {
            await outbox.AddAsync(Record("a1"));
            throw new TimeoutException();
        });
        await SaveTests.AssertRemedyAsync(() => running, "would send both records");
        Assert.Single(logged);
    }

    [Theory]
    [InlineData("keeps the entity", true, true, false), InlineData("keeps the entity", false, true, false), InlineData("keeps the entity", false, false, true)]
    [InlineData("updates the entity", true, false, false), InlineData("does not accept", true, false, true)]
    [InlineData("loads again", true, true, true), InlineData("attaches again", true, true, true)]
    public async Task A_retry_after_a_successful_save_stores_the_change_with_its_record_or_throws(string retry, bool addsFirst, bool addsAgain, bool commits)
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await shop.InsertAsync(new Product { Id = 1 });
        await using var scope = shop.BuildRelay().Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        var (attempt, product) = (0, await context.Products.SingleAsync());
        var running = new RetryOnTimeout(context).ExecuteAsync(async () =>
        {
            if (retry.EndsWith("again", StringComparison.Ordinal))
                context.ChangeTracker.Clear();
            await using var transaction = await context.Database.BeginTransactionAsync();
            product = retry == "attaches again" || retry == "updates the entity" ? context.Update(product).Entity : await context.Products.SingleAsync();
            product.Name = "paid";
            context.Add(new Effect { Id = ++attempt });
            await ((attempt == 1 ? addsFirst : addsAgain) ? outbox.AddAsync(Record("a paid")) : Task.CompletedTask);
            await context.SaveChangesAsync(acceptAllChangesOnSuccess: retry != "does not accept");
            await (attempt == 1 ? throw new TimeoutException() : transaction.CommitAsync());
        });

        await (commits ? running : SaveTests.AssertRemedyAsync(() => running, "rolled back before this retry"));
        var stored = (await shop.CountAsync<OutboxMessage>(), (await context.Products.AsNoTracking().SingleAsync()).Name);
        Assert.Equal(commits && addsFirst ? (1, "paid") : (0, ""), stored);
    }

    [Theory, InlineData("a paid", false, false), InlineData("a paid", true, true), InlineData("b of another order", false, true)]
    public async Task A_transaction_repeats_a_rolled_back_record_only_without_its_stale_entities(string next, bool clears, bool commits)
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await using var scope = shop.BuildRelay().Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        await using (await context.Database.BeginTransactionAsync())
        {
            await outbox.AddAsync(Record("a paid"));
            await context.Add(new Product { Id = 1 }).Context.SaveChangesAsync();
        }
        if (clears)
            context.ChangeTracker.Clear();

        await using (var transaction = await context.Database.BeginTransactionAsync())
        {
            await outbox.AddAsync(Record(next));
            await (commits ? transaction.CommitAsync() : SaveTests.AssertRemedyAsync(() => transaction.CommitAsync(), "rolled back before this retry"));
        }
        Assert.Equal(commits ? 1 : 0, await shop.CountAsync<OutboxMessage>());
    }

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, false)]
    public async Task An_own_retry_loop_does_not_store_a_record_without_the_change_of_its_first_attempt(bool isAmbient, bool addsFirst)
    {
        await using var shop = await CreateAsync(isAmbient ? Provider.PostgreSql : Provider.Sqlite, server);
        await shop.InsertAsync(new Product { Id = 1 });
        await using var scope = shop.BuildRelay().Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        await AttemptAsync(commits: false);
        await SaveTests.AssertRemedyAsync(() => AttemptAsync(commits: true), "rolled back before this retry");
        context.ChangeTracker.Clear();
        await AttemptAsync(commits: true);
        Assert.Equal((1, "paid"), (await shop.CountAsync<OutboxMessage>(), (await context.Products.AsNoTracking().SingleAsync()).Name));

        async Task AttemptAsync(bool commits)
        {
            using var ambient = isAmbient ? new TransactionScope(TransactionScopeAsyncFlowOption.Enabled) : null;
            await using var transaction = isAmbient ? null : await context.Database.BeginTransactionAsync();
            (await context.Products.SingleAsync()).Name = "paid";
            await (commits || addsFirst ? outbox.AddAsync(Record("a paid")) : Task.CompletedTask);
            await context.SaveChangesAsync();
            if (!commits)
                return;
            ambient?.Complete();
            await (transaction?.CommitAsync() ?? Task.CompletedTask);
        }
    }

    [Theory]
    [InlineData("change, reload", false), InlineData("change, detach", false), InlineData("remove, reload", false), InlineData("add, detach", false)]
    [
        InlineData("change, refine", true),
        InlineData("change, reload, refine", true),
        InlineData("update, unmark", true),
        InlineData("remove, unmark, refine", true)
    ]
    public async Task A_first_save_throws_if_the_change_before_its_record_was_discarded(string steps, bool isStored)
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await shop.InsertAsync(new Product { Id = 1 });
        await using var scope = shop.BuildRelay().Services.CreateAsyncScope();
        var (context, outbox) = Resolve(scope);
        var product = steps.StartsWith("add", StringComparison.Ordinal) ? new() { Id = 2 } : await context.Products.SingleAsync();
        foreach (var (index, step) in steps.Split(", ").Index())
        {
            if (step == "reload")
                await context.Entry(product).ReloadAsync();
            else if (step is "change" or "refine")
                product.Name = step;
            else
                context.Entry(product).State = step switch
                {
                    "add" => EntityState.Added,
                    "remove" => EntityState.Deleted,
                    "update" => EntityState.Modified,
                    "unmark" => EntityState.Unchanged,
                    _ => EntityState.Detached,
                };
            await (index == 0 ? outbox.AddAsync(Record("a changed")) : Task.CompletedTask);
        }

        await (isStored ? context.SaveChangesAsync() : SaveTests.AssertRemedyAsync(() => context.SaveChangesAsync(), "A change of Product was discarded"));
        Assert.Equal(isStored ? 1 : 0, await shop.CountAsync<OutboxMessage>());
    }

    [Fact]
    public async Task The_inbox_commits_an_entity_whose_value_comparer_always_reports_a_change()
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server, createsTables: false);
        await shop.ProduceAsync(Record("a1"), Record("a2"));
        var host = shop.Build(kafka =>
            kafka
                .AddInbox<StockContext>()
                .AddHandler<string, string>("orders", static (record, services, _) =>
                    Task.FromResult(services.GetRequiredService<StockContext>().Add(new Document { Properties = new() { ["value"] = record.Value } }))
                )
                .Services.AddDbContext<StockContext>(options => shop.Use(options))
        );
        await using var scope = host.Services.CreateAsyncScope();
        var context = scope.ServiceProvider.GetRequiredService<StockContext>();
        await context.Database.EnsureCreatedAsync();
        await host.StartAsync();
        await Wait.UntilAsync(async () => await context.Set<Document>().CountAsync() == 2);
    }

    [Theory, InlineData(Provider.Sqlite, true), InlineData(Provider.Sqlite, false), InlineData(Provider.PostgreSql, true)]
    public async Task A_handler_that_catches_a_duplicate_key_discards_its_record_or_fails(Provider provider, bool clears)
    {
        await using var shop = await CreateAsync(provider, server);
        await shop.CreateTopicAsync("replies");
        await shop.CreateTopicAsync("dead");
        await shop.ProduceAsync(Record("a1"), Record("a2"));
        await shop.StartAsync(kafka =>
            kafka
                .AddOutbox<ShopContext>(Fast)
                .AddInbox<ShopContext>()
                .AddHandler<string, string>(
                    "orders",
                    async (record, services, token) =>
                    {
                        var entry = services.GetRequiredService<ShopContext>().Add(new Product { Id = 1 });
                        await services.GetRequiredService<IOutbox<ShopContext>>().AddAsync(Record(record.Value, "replies"), token);
                        if (await Xunit.Record.ExceptionAsync(() => entry.Context.SaveChangesAsync(token)) is null)
                            return;
                        entry.State = EntityState.Detached;
                        if (clears)
                            entry.Context.ChangeTracker.Clear();
                    },
                    new() { Attempts = 1, DeadLetterTopic = "dead" }
                )
        );
        await Wait.UntilAsync(async () => clears ? await shop.CountAsync<InboxMessage>() == 2 : await shop.ValuesAsync("dead") is ["a2"]);
        await shop.UntilBacklogAsync(0);
        Assert.Equal(["a1"], await shop.ValuesAsync("replies"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_synchronous_save_that_a_validation_rejects_keeps_its_record_only_with_its_entity(bool keepsEntity)
    {
        await using var shop = await CreateAsync(Provider.Sqlite, server);
        await using var scope = shop.BuildRelay().Services.CreateAsyncScope();
        var context = scope.ServiceProvider.GetRequiredService<ShopContext>();
        var (entry, saves) = (context.Add(new Product()), 0);
        await scope.ServiceProvider.GetRequiredService<IOutbox<ShopContext>>().AddAsync(Record("a created"));
        context.SavingChanges += (_, _) => ArgumentOutOfRangeException.ThrowIfZero(saves++);
        Assert.Throws<ArgumentOutOfRangeException>(() => context.SaveChanges());

        entry.State = keepsEntity ? EntityState.Added : EntityState.Detached;
        if (keepsEntity)
            Assert.Equal(2, context.SaveChanges());
        else
            Assert.Contains(Clear, Assert.ThrowsAny<InvalidOperationException>(() => context.SaveChanges()).Message, StringComparison.Ordinal);
    }

    private static (ShopContext, IOutbox<ShopContext>) Resolve(AsyncServiceScope scope) =>
        (scope.ServiceProvider.GetRequiredService<ShopContext>(), scope.ServiceProvider.GetRequiredService<IOutbox<ShopContext>>());

    private sealed class ReplacingErrors : SaveChangesInterceptor
    {
        public override Task SaveChangesFailedAsync(DbContextErrorEventData eventData, CancellationToken cancellationToken = default) =>
            throw new FormatException();
    }

    private sealed class Size
    {
        public int Width { get; set; }
    }

    private sealed class Tag
    {
        public string Name { get; set; } = "";
    }

    private sealed class Price
    {
        public string Currency { get; set; } = "EUR";
    }

    private sealed class Document
    {
        public int Id { get; set; }

        public Dictionary<string, object> Properties { get; set; } = [];
    }

    private sealed class Item
    {
        public int Id { get; set; }

        public int Stock { get; set; }

        public string Status { get; set; } = "";

        public Price Price { get; set; } = new();

        public Size Size { get; set; } = new();

        public List<Tag> Tags { get; set; } = [];
    }

    private sealed class StockContext(DbContextOptions<StockContext> options) : DbContext(options)
    {
        public DbSet<Effect> Effects => Set<Effect>();

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.AddOutbox().AddInbox().Entity<Item>().OwnsOne(static item => item.Price);
            modelBuilder.Entity<Item>().Property(static item => item.Stock).IsConcurrencyToken();
            modelBuilder.Entity<Item>().ComplexProperty(static item => item.Size);
            modelBuilder.Entity<Item>().ComplexCollection(static item => item.Tags).ToJson();
            // The values of a snapshot are JSON elements, which never equal the original values.
            var comparer = new ValueComparer<Dictionary<string, object>>((a, b) => a!.SequenceEqual(b!), value => value.Count, value => Parse(Format(value)));
            modelBuilder.Entity<Document>().Property(static one => one.Properties).HasConversion(value => Format(value), json => Parse(json), comparer);
        }

        private static string Format(Dictionary<string, object> value) => JsonSerializer.Serialize(value);

        private static Dictionary<string, object> Parse(string json) => JsonSerializer.Deserialize<Dictionary<string, object>>(json)!;
    }
}
