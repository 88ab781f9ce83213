using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Client.Tests.Support;

namespace Barnabas.Client.Tests.Producer;

public sealed class UnobservedFailureTests
{
    private static readonly ProducerRecord<string?, string> Keyless = new("compacted", null, "a compacted topic rejects this");

    [Fact]
    public Task Failures_without_a_handler_fail_one_flush_and_are_logged_at_once_and_then_summarized() => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var producer = await StartAsync(scenario);
            for (var i = 0; i < 50; i++)
            {
                await producer.EnqueueAsync(Keyless);
                Assert.True(producer.TryEnqueue(Keyless, handler: null));
                var error = await Assert.ThrowsAsync<ProduceException>(() => producer.FlushAsync());
                Assert.StartsWith("Failed to deliver 2 records that were enqueued without a callback, the last one to compacted-0: ", error.Message);
            }

            await producer.FlushAsync();

            Assert.StartsWith("Failed to deliver 2 records to compacted (INVALID_RECORD): ", Assert.Single(scenario.Log.Messages));
            await scenario.WaitAsync(31);
            await producer.EnqueueAsync(Keyless);
            await Assert.ThrowsAsync<ProduceException>(async () => await producer.DisposeAsync());
            Assert.Equal(["2", "98", "1"], scenario.Log.Messages.Select(message => message.Split(' ')[3]));
        });

    [Fact]
    public Task Failure_is_logged_only_if_the_application_does_not_receive_it() => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var producer = await StartAsync(scenario);
            await producer.EnqueueAsync(Keyless, (_, _) => { });
            await Assert.ThrowsAsync<ProduceException>(() => producer.ProduceAsync(Keyless));
            Assert.Empty(scenario.Log.Messages);

            using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(1), scenario.Environment.Time);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => producer.ProduceAsync(Keyless, cancellation.Token));
            await producer.FlushAsync();
            Assert.StartsWith("Failed to deliver 1 records", Assert.Single(scenario.Log.Messages));
        });

    [Fact]
    public Task Records_that_are_dropped_at_close_are_logged_and_fail_the_close() => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var producer = scenario.NewProducer();
            await producer.ProduceAsync(new("orders", null, "delivered"));
            scenario.Gateway.Options = new() { IdleLimit = TimeSpan.Zero };
            for (var i = 0; i < 3; i++)
                await producer.EnqueueAsync(new("orders", null, "lost"));
            var error = await Assert.ThrowsAsync<ProduceException>(() => producer.CloseAsync(TimeSpan.FromSeconds(1)));
            Assert.StartsWith("Failed to deliver 3 records", error.Message);
            Assert.StartsWith("The producer was closed with 3 undelivered records", Assert.Single(scenario.Log.Messages));
        });

    [Fact]
    public Task Concurrent_flushes_all_report_a_failure() => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var producer = await StartAsync(scenario);
            await producer.EnqueueAsync(Keyless);
            foreach (var flush in (Task[])[producer.FlushAsync(), producer.FlushAsync()])
                await Assert.ThrowsAsync<ProduceException>(() => flush);
        });

    [Fact]
    public Task A_flush_reports_its_callers_failure_although_another_caller_has_flushed() => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var producer = await StartAsync(scenario);
            var caller = EnqueueAndFlushLaterAsync();
            await Assert.ThrowsAsync<ProduceException>(() => producer.FlushAsync());
            await producer.EnqueueAsync(new("orders", null, "delivered"));
            await producer.FlushAsync();
            await caller;

            async Task EnqueueAndFlushLaterAsync()
            {
                await producer.EnqueueAsync(Keyless);
                await scenario.WaitAsync(10);
                await Assert.ThrowsAsync<ProduceException>(() => producer.FlushAsync());
                await producer.FlushAsync();
            }
        });

    [Fact]
    public Task A_failure_fails_the_flush_of_its_own_transaction_only() => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var producer = await StartAsync(scenario, transactionalId: "payments");
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await producer.EnqueueAsync(Keyless);
            await Assert.ThrowsAsync<TransactionAbortableException>(() => producer.FlushAsync());
            await producer.AbortTransactionAsync();

            producer.BeginTransaction();
            await producer.EnqueueAsync(Keyless);
            await producer.AbortTransactionAsync();

            producer.BeginTransaction();
            await producer.EnqueueAsync(new("orders", null, "delivered"));
            await producer.FlushAsync();
            await producer.CommitTransactionAsync();
            Assert.Equal(["delivered"], await scenario.ReadAsync("orders", 1));
        });

    private static async Task<Producer<string?, string>> StartAsync(GatewayScenario scenario, string? transactionalId = null)
    {
        await using var admin = scenario.NewAdmin();
        await admin.CreateTopicsAsync([
            new NewTopic
            {
                Name = "compacted",
                Configs = new Dictionary<string, string?> { ["cleanup.policy"] = "compact" },
            },
        ]);
        await scenario.WaitAsync(1);
        return scenario.NewProducer(scenario.ProducerOptions with { TransactionalId = transactionalId });
    }
}
