using System.Globalization;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Testing.Conformance;

/// <summary>
/// Runs one task through failures in a seeded order. After each, every valid record must have arrived, every bad one must be a dead letter, and the task's
/// counts must equal the changes in the destination since the task started.
/// </summary>
internal sealed class AccountingCheck(DeliveryCheck delivery, ConnectorHarness harness, ConformanceOptions options, Dictionary<string, string> config)
{
    private const string DeadLetterTopic = "conformance-accounting";

    private readonly Dictionary<string, string> _tolerant = new(config)
    {
        ["tasks.max"] = "1",
        ["errors.tolerance"] = "all",
        ["errors.deadletterqueue.topic.name"] = DeadLetterTopic,
        ["transforms"] = $"conformance,{config.GetValueOrDefault("transforms")}".TrimEnd(','),
        ["transforms.conformance.type"] = typeof(MarkedRecords).FullName!,
    };

    private Func<Task>? _reshape = options.Reshape;
    private int _invalid;
    private int _filtered;
    private string _step = "";

    // The totals when the current task instance started.
    private RecordCounts _start = new();

    private RecordCounts? Counts => harness.Status?.Tasks.GetValueOrDefault(0)?.Records;

    /// <exception cref="ConnectorTestException">The connector breaks a rule.</exception>
    public async Task RunAsync()
    {
        await harness.CreateTopicAsync(DeadLetterTopic, partitions: 1);
        await StopAsync();
        await StartAsync(_tolerant);
        await harness.WaitForStateAsync(RunState.Running);
        foreach (var seed in options.Seeds)
        {
            var random = new Random(seed);
            var steps = Steps(random).ToArray();
            random.Shuffle(steps);
            foreach (var (name, run) in steps)
            {
                _step = $"{name} (seed {seed})";
                await run();
                await delivery.WriteBatchAsync();
                await VerifyAsync();
            }
        }

        await delivery.ConfigureAsync(config);
    }

    private static string Describe(RecordCounts? counts) =>
        counts is null
            ? "no counts"
            : $"{counts.Delivered} delivered, {counts.Filtered} filtered, {counts.DeadLettered} dead-lettered, {counts.Skipped} skipped and {counts.Buffered} buffered";

    private static string Id(string prefix, int number) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{number:D3}");

    private IEnumerable<(string Name, Func<Task> Run)> Steps(Random random)
    {
        yield return ("a bad first record", () => ReplaceTaskAsync(harness.RestartAsync, WriteInvalidAloneAsync));
        yield return ("a bad record alone", WriteInvalidAloneAsync);
        yield return ("bad records among valid ones", () =>
            WriteMixedAsync(random, NextInvalid(), NextInvalid(), Id(MarkedRecords.FilteredPrefix, ++_filtered))
        );
        yield return ("a rebalance", () => ReplaceTaskAsync(harness.RebalanceAsync, delivery.WriteBatchAsync));
        yield return ("a recurring failure", () => FailRepeatedlyAsync(random));
        if (options.ChecksOutage)
            yield return ("an outage", () => ReplaceTaskAsync(() => delivery.CheckOutageAsync(_tolerant, _tolerant), () => Task.CompletedTask));
        if (options.Disrupt is not null)
            yield return ("the disruption", delivery.CheckDisruptionAsync);
        if (options is SourceConformanceOptions { DisruptPartition: { } disrupt })
            yield return ("a bad source partition", () => DisruptPartitionAsync(disrupt));
        if (Interlocked.Exchange(ref _reshape, null) is { } reshape)
            yield return ("a changed record shape", reshape);
    }

    private string NextInvalid() => Id(MarkedRecords.InvalidPrefix, ++_invalid);

    private async Task WriteInvalidAloneAsync()
    {
        var read = Counts!.Read;
        await delivery.WriteAsync([NextInvalid()]);
        await harness.WaitUntilAsync($"the task has read {_step}", () => Counts?.Read > read);
    }

    private Task WriteMixedAsync(Random random, params string[] marked)
    {
        var ids = delivery.NextBatch();
        foreach (var id in marked)
            ids.Insert(random.Next(1, ids.Count), id);
        return delivery.WriteAsync(ids);
    }

    private async Task ReplaceTaskAsync(Func<Task> replace, Func<Task> then)
    {
        _start = await ReadTotalsAsync();
        await replace();
        await then();
    }

    private async Task DisruptPartitionAsync(Func<Task<Func<Task>>> disrupt)
    {
        var restore = await disrupt();
        await delivery.WaitForReasonAsync(_step);
        await delivery.WriteBatchAsync();
        await VerifyAsync();
        await restore();
        await harness.WaitUntilAsync($"the task has recovered from {_step}", () => harness.Status!.Tasks[0].Waiting is null);
    }

    // The first failure may interrupt records that are in flight. Each further one must leave the destination's records as they are.
    private async Task FailRepeatedlyAsync(Random random)
    {
        var strict = new Dictionary<string, string>(_tolerant) { ["errors.tolerance"] = "none" };
        await StopAsync();
        await StartAsync(strict);
        await harness.WaitForStateAsync(RunState.Running);
        await WriteMixedAsync(random, NextInvalid());
        var before = await AwaitFailureAsync();
        await StartAsync(strict);
        var after = await AwaitFailureAsync();
        if (before.Where(copies => after[copies.Key] > copies.Value).Select(copies => copies.Key).ToList() is { Count: > 0 } repeated)
            throw harness.Failure($"Records were delivered again after {_step}: {string.Join(", ", repeated)}. Acknowledge the records that are stored.");
        await StartAsync(_tolerant);
        await harness.WaitForStateAsync(RunState.Running);
    }

    private async Task<Dictionary<string, int>> AwaitFailureAsync()
    {
        var counts = (await harness.WaitForStateAsync(RunState.Failed)).Tasks.GetValueOrDefault(0)?.Records;
        var stored = _start.Delivered;
        await StopAsync();
        stored = _start.Delivered - stored;
        return counts?.Delivered == stored
            ? await delivery.ReadAsync()
            : throw harness.Failure($"After {_step}, the failed task reports {Describe(counts)}, but it has stored {stored} record(s).");
    }

    private async Task StopAsync()
    {
        await harness.StopAsync();
        await harness.WaitUntilAsync("the tasks have no status", () => harness.Status!.Tasks.Count == 0);
        _start = await ReadTotalsAsync();
    }

    private async Task StartAsync(Dictionary<string, string> settings)
    {
        await harness.ConfigureAsync(settings);
        await harness.ResumeWithoutWaitingAsync();
    }

    private async Task<RecordCounts> ReadTotalsAsync()
    {
        await using var deadLetters = harness.Clients.CreateReader(DeadLetterTopic);
        return new RecordCounts
        {
            Delivered = (await delivery.ReadAsync()).Values.Sum(),
            DeadLettered = (await deadLetters.ReadAsync()).Count,
            Filtered = _filtered,
        };
    }

    private async Task VerifyAsync()
    {
        await delivery.WaitForDeliveryAsync(_step);
        (RecordCounts? Reported, RecordCounts? Actual) last = default;
        await harness.WaitAsync(
            () => $"the counts are true after {_step}. The task reports {Describe(last.Reported)}, but there are {Describe(last.Actual)}",
            async () =>
            {
                var totals = await ReadTotalsAsync();
                if (totals.DeadLettered > _invalid)
                    throw harness.Failure($"There are {totals.DeadLettered} dead letters for {_invalid} bad record(s) after {_step}.");
                last.Reported = Counts is { } counts ? counts with { LastSkipReason = null, LastSkipAt = null } : null;
                last.Actual = new RecordCounts
                {
                    Delivered = totals.Delivered - _start.Delivered,
                    Filtered = totals.Filtered - _start.Filtered,
                    DeadLettered = _invalid - _start.DeadLettered,
                };
                return totals.DeadLettered == _invalid && last.Reported == last.Actual;
            },
            failsFast: true
        );
    }
}
