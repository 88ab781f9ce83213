using System.Globalization;
using System.Text.RegularExpressions;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace Barnabas.EntityFrameworkCore.Tests;

/// <summary>Random units of work with faults. Most events have an effect of the same name. The model predicts which commit or are reported.</summary>
public sealed partial class SaveModelTests(PostgreSql server)
{
    private enum Fault
    {
        None,
        Conflict,
        Cancellation,
        Interceptor,
        OutboxInsert,
    }

    [Theory, InlineData(Provider.Sqlite), InlineData(Provider.PostgreSql), InlineData(Provider.MariaDb), LongScenarioData(Provider.MySql)]
    [LongScenarioData(Provider.MySqlWithMySqlConnector)]
    public async Task Each_committed_event_is_sent_and_no_other(Provider provider)
    {
        await using var shop = await CreateAsync(provider, server);
        var faults = new Faults();
        var hosts = Enum.GetValues<Registration>()
            .Select(kind =>
                shop.Build(kafka =>
                    kafka
                        .AddOutbox<ShopContext>(Fast)
                        .Services.AddContext<ShopContext>(kind, options => shop.Use(options).AddInterceptors(faults, new Commands(faults.BeforeCommandAsync)))
                )
            )
            .ToList();
        await shop.StartRelayAsync();
        List<string> committed = [];
        foreach (var seed in TestSeeds.SlowRange(200))
        {
            var random = new Random(seed);
            await using var scope = hosts[random.Next(hosts.Count)].Services.CreateAsyncScope();
            var factory = scope.ServiceProvider.GetService<IDbContextFactory<ShopContext>>();
            await using var created = factory is not null && random.Next(2) == 0 ? await factory.CreateDbContextAsync() : null;
            var work = new Work(seed, random, scope.ServiceProvider, created, faults, committed);
            try
            {
                await work.RunAsync(hasAmbientTransactions: provider != Provider.Sqlite);
                shop.Logged.Clear();
                await (created?.DisposeAsync() ?? default);
                await scope.DisposeAsync();
                var reported = shop.Logged.Select(static line => UnsavedCount().Match(line)).Where(static match => match.Success);
                Assert.Equal(work.Unsaved, reported.Sum(static match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)));
                Assert.Equal(committed.Where(HasEffect).Order(), (await shop.EffectsAsync()).Order());
            }
            catch (Exception error)
            {
                throw new InvalidOperationException($"BARNABAS_SEED={seed}: {string.Join(", ", work.Steps)}", error);
            }
        }
        await shop.UntilBacklogAsync(0);
        // An event's name contains its seed.
        Assert.Equal(committed, (await shop.ReadAsync()).DistinctBy(static one => HeaderOf(one, "Message-Id")).Select(static one => one.Value));
    }

    private static bool HasEffect(string name) => !name.EndsWith('!');

    [GeneratedRegex(@"did not save (\d+) ")]
    private static partial Regex UnsavedCount();

    private sealed class Work(int seed, Random random, IServiceProvider scope, ShopContext? created, Faults faults, List<string> committed)
    {
        private readonly ShopContext _context = created ?? scope.GetRequiredService<ShopContext>();
        private readonly List<string> _pending = [];

        // The pending events whose save, transaction or attempt has failed.
        private readonly HashSet<string> _failed = [];

        // The pending events of a failed save, whose exception has reported them.
        private readonly HashSet<string> _reported = [];

        // The saved events of the current transaction, if there is one.
        private List<string>? _uncommitted;
        private bool _isStale;

        // Whether a pending event has lost its effect, or the transaction or attempt that added it. No save may store it.
        private bool _isOrphaned;

        // Whether a transaction or attempt has failed while an event was pending, so the outbox may be unable to tell that a save is safe.
        private bool _mayReject;

        // The effects that the next save would store.
        private readonly HashSet<string> _effects = [];

        public List<string> Steps { get; } = [];

        /// <summary>The number of records that the end of the context must report.</summary>
        public int Unsaved => _pending.Except(_reported).Count();

        public async Task RunAsync(bool hasAmbientTransactions)
        {
            for (var round = 0; round < 6; round++)
            {
                switch (random.Next(6))
                {
                    case 0:
                        await InTransactionAsync(isAmbient: false);
                        break;
                    case 1:
                        await InTransactionAsync(hasAmbientTransactions);
                        break;
                    case 2:
                        await InStrategyAsync();
                        break;
                    default:
                        await ActAsync(mayFail: true);
                        break;
                }
            }
        }

        private async Task ActAsync(bool mayFail)
        {
            if (random.Next(_isStale ? 2 : 8) == 0)
            {
                Steps.Add("clear");
                _context.ChangeTracker.Clear();
                _mayReject = false;
                ForgetPending();
            }
            if (_isStale && random.Next(2) == 0)
                DetachEffects(all: random.Next(2) == 0);
            for (var count = random.Next(3); count > 0; count--)
            {
                var error = await Xunit.Record.ExceptionAsync(() => AddAsync(random.Next(3)));
                Assert.True(_isStale ? IsRemedy(error) : error is null || (_mayReject && IsRemedy(error)), $"Stale rows: {_isStale}. {error}");
            }
            if (random.Next(4) > 0)
                await SaveAsync(mayFail && random.Next(2) == 0 ? random.GetItems(Enum.GetValues<Fault>(), 1)[0] : Fault.None);
        }

        private void ForgetPending()
        {
            _pending.Clear();
            _effects.Clear();
            (_isStale, _isOrphaned) = (false, false);
        }

        private void DetachEffects(bool all)
        {
            var entries = _context.ChangeTracker.Entries<Effect>().Where(entry => entry.State == EntityState.Added && _failed.Contains(entry.Entity.Name));
            foreach (var entry in entries.OrderBy(static entry => entry.Entity.Name, StringComparer.Ordinal).Take(all ? int.MaxValue : 1).ToList())
            {
                Steps.Add($"detach {entry.Entity.Name}");
                entry.State = EntityState.Detached;
                _effects.Remove(entry.Entity.Name);
                _isOrphaned = true;
            }
        }

        private static bool IsRemedy(Exception? error) => error is InvalidOperationException && error.Message.Contains("Clear()", StringComparison.Ordinal);

        private async Task AddAsync(int route)
        {
            var name = $"a{seed}.{Steps.Count}{(random.Next(3) == 0 ? "!" : "")}";
            Steps.Add($"add {name} by route {route}");
            var outbox = route == 0 ? _context.GetService<IOutbox<ShopContext>>() : scope.GetRequiredService<IOutbox<ShopContext>>();
            await (route == 0 || (route == 1 && created is null) ? outbox.AddAsync(Record(name)) : outbox.AddAsync(_context, Record(name)));
            if (HasEffect(name) && _effects.Add(name))
                _context.Add(new Effect { Name = name });
            _pending.Add(name);
        }

        private async Task SaveAsync(Fault fault)
        {
            var (addsEvent, accepts) = (random.Next(3) == 0, random.Next(4) > 0);
            Steps.Add($"save with fault {fault}, {(accepts ? "" : "not ")}accepting");
            var conflict = fault == Fault.Conflict ? _context.Update(new Effect { Id = int.MaxValue }) : null;
            using var cancellation = new CancellationTokenSource();
            var hasStarted = false;
            faults.Saving = async () =>
            {
                hasStarted = true;
                fault = fault is Fault.OutboxInsert or Fault.Cancellation && _pending.Count == 0 && !addsEvent ? Fault.None : fault;
                faults.FailsInsert = fault == Fault.OutboxInsert;
                if (addsEvent)
                    await AddAsync(random.Next(3));
                if (fault == Fault.Cancellation)
                    await cancellation.CancelAsync();
                if (fault == Fault.Interceptor)
                    throw new TimeoutException();
            };
            var error = await Xunit.Record.ExceptionAsync(() => _context.SaveChangesAsync(accepts, cancellation.Token));
            (faults.Saving, faults.FailsInsert) = (null, false);
            conflict?.State = EntityState.Detached;
            if (!hasStarted)
            {
                Assert.True((_isOrphaned || _mayReject) && IsRemedy(error), $"The save was rejected: {error}");
                return;
            }
            Assert.False(_isOrphaned, "A save has included an event without its change.");
            // The conflicting entity was a change of the failed save.
            _isOrphaned = conflict is not null && _pending.Count > 0;
            var isExpected = fault switch
            {
                _ when addsEvent && _isStale => IsRemedy(error),
                Fault.None => error is null,
                Fault.Conflict => error is DbUpdateConcurrencyException,
                Fault.Cancellation => error is OperationCanceledException,
                _ => error?.GetBaseException() is TimeoutException,
            };
            Assert.True(isExpected, $"Unexpected result of the save: {error}");
            _isStale = error is not null && _pending.Count > 0;
            if (error is not null)
            {
                _failed.UnionWith(_pending);
                _reported.UnionWith(_pending);
                return;
            }
            if (!accepts)
                _context.ChangeTracker.AcceptAllChanges();
            (_uncommitted ?? committed).AddRange(_pending);
            ForgetPending();
        }

        private async Task InTransactionAsync(bool isAmbient)
        {
            var (earlier, commits) = (_pending.ToList(), random.Next(2) == 0);
            Steps.Add(isAmbient ? "begin ambient" : "begin");
            _uncommitted = [];
            using (var ambient = isAmbient ? new TransactionScope(TransactionScopeAsyncFlowOption.Enabled) : null)
            await using (var transaction = isAmbient ? null : await _context.Database.BeginTransactionAsync())
            {
                // Without a savepoint, the application must not commit after a failed save.
                for (var count = 0; count < 2; count++)
                    await ActAsync(mayFail: transaction is { SupportsSavepoints: true });
                Steps.Add(commits ? "commit" : "roll back");
                if (commits && transaction is not null)
                    commits = await CommitAsync(transaction, earlier);
                else if (transaction is not null && random.Next(2) == 0)
                    await transaction.RollbackAsync();
                if (commits)
                    ambient?.Complete();
            }
            committed.AddRange(commits ? _uncommitted : []);
            _uncommitted = null;
            _isStale |= !commits && _pending.Except(earlier).Any();
            _isOrphaned |= !commits && _pending.Except(earlier).Any();
            _mayReject |= (!commits || isAmbient) && (earlier.Count > 0 || _pending.Count > 0);
            _failed.UnionWith(commits ? [] : _pending.Except(earlier));
            ForgetSavedEffects();
        }

        // A commit saves the transaction's unsaved events if nothing else is pending, and fails otherwise.
        private async Task<bool> CommitAsync(IDbContextTransaction transaction, List<string> earlier)
        {
            var hasSaved = false;
            faults.Saving = () => Task.FromResult(hasSaved = true);
            var error = await Xunit.Record.ExceptionAsync(() => transaction.CommitAsync());
            faults.Saving = null;
            if (error is not null)
            {
                Assert.True(IsRemedy(error) && (_isOrphaned || _mayReject || (_effects.Count > 0 && _pending.Count > 0)), $"The commit failed: {error}");
                return false;
            }
            if (hasSaved)
            {
                Assert.False(_isOrphaned || _effects.Count > 0, "A commit has saved an event without its change, or other changes.");
                _uncommitted!.AddRange(_pending);
                ForgetPending();
            }
            Assert.Empty(_pending.Except(earlier));
            return true;
        }

        // The first attempt fails before its save, in it, or before its commit.
        private async Task InStrategyAsync()
        {
            await SaveAsync(Fault.None);
            var (attempt, hasTransaction) = (0, random.Next(2) == 0);
            if (_pending.Count > 0)
                return;
            await new RetryOnTimeout(_context).ExecuteAsync(async () =>
            {
                Steps.Add($"attempt {++attempt}{(hasTransaction ? " in a transaction" : "")}");
                await using var transaction = hasTransaction ? await _context.Database.BeginTransactionAsync() : null;
                _uncommitted = hasTransaction ? [] : null;
                var earlier = _pending.ToList();
                await ActAsync(mayFail: attempt == 1);
                if (attempt == 2 && (transaction is null || await CommitAsync(transaction, earlier)))
                {
                    committed.AddRange(_uncommitted ?? []);
                }
                else
                {
                    _isStale = _pending.Count > 0;
                    _isOrphaned |= _pending.Except(_reported).Any();
                    _mayReject |= _isStale;
                    _failed.UnionWith(_pending);
                    ForgetSavedEffects();
                    if (attempt == 1)
                        throw new TimeoutException();
                }
                _uncommitted = null;
            });
        }

        // SQLite reuses the IDs of rows that were rolled back.
        private void ForgetSavedEffects()
        {
            foreach (var entry in _context.ChangeTracker.Entries<Effect>().Where(static entry => entry.State == EntityState.Unchanged).ToList())
                entry.State = EntityState.Detached;
        }
    }

    private sealed class Faults : SaveChangesInterceptor
    {
        public Func<Task>? Saving { get; set; }

        public bool FailsInsert { get; set; }

        public Task BeforeCommandAsync(string sql) =>
            FailsInsert && sql.Contains(nameof(OutboxMessage), StringComparison.Ordinal) ? throw new TimeoutException() : Task.CompletedTask;

        public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        )
        {
            await (Saving?.Invoke() ?? Task.CompletedTask);
            return result;
        }
    }
}

internal sealed class RetryOnTimeout(DbContext context) : ExecutionStrategy(context, 1, TimeSpan.Zero)
{
    protected override bool ShouldRetryOn(Exception exception) => exception is TimeoutException;
}
