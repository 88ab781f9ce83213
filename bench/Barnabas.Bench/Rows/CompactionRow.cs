using System.Diagnostics;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Client.Admin;

namespace Barnabas.Bench.Rows;

/// <summary>Times the log cleaner on a <see cref="KeyedLog"/>, from the change of <c>cleanup.policy</c> until the cleaner checkpoints the log's end.</summary>
internal sealed class CompactionRow : IRow
{
    public string Name => "compaction";

    public IReadOnlyList<Figure> Figures { get; } = [new("throughput", "MB/s", Goal.Min(2)), new("broker CPU", "s/GB")];

    public bool NeedsOwnBroker => true;

    public async Task RunAsync(RowContext context)
    {
        // The default backoff of 15 s would dominate the result.
        await using var broker = await context.StartBrokerAsync(["log.cleaner.backoff.ms=10", .. SteadyRun.BrokerSettings]);
        await SteadyRun.MeasureAsync(context, broker, pass => RunPassAsync(pass, broker));
    }

    private static async Task<double> RunPassAsync(RowContext context, BrokerProcess broker)
    {
        var records = context.Options.Scale(6_000_000);
        var topic = await Topics.CreateAsync(broker, 1, context.Cancellation, ("segment.ms", $"{KeyedLog.SegmentMs}"));
        var log = new KeyedLog(broker, topic, records);
        await log.WriteAsync(context.Cancellation);
        if (!context.Options.Quick)
            PageCache.WriteAll();

        await using var admin = Topics.Admin(broker);
        var resource = new ConfigResource(ConfigResourceType.Topic, topic);
        var change = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [resource] = [new("cleanup.policy", AlterConfigOperation.Set, "compact")] };
        // The validation also opens the connection before the clock starts.
        await AlterAsync(validateOnly: true);
        var (cpu, begin) = (broker.CpuSeconds, Stopwatch.GetTimestamp());
        await AlterAsync(validateOnly: false);
        await Poll.UntilAsync("the log cleaner", IsCleanedAsync, context.Cancellation);
        var seconds = Stopwatch.GetElapsedTime(begin).TotalSeconds;
        cpu = broker.CpuSeconds - cpu;

        await log.VerifyCompactedAsync(context.Cancellation);
        await Topics.DeleteAsync(broker, topic, context.Cancellation);
        var megabytes = records * (KeyedLog.RecordBytes / 1e6);
        context.Report("throughput", megabytes / seconds);
        context.Report("broker CPU", cpu / (megabytes / 1000));
        return cpu / records;

        async Task AlterAsync(bool validateOnly)
        {
            if ((await admin.IncrementalAlterConfigsAsync(change, validateOnly, cancellationToken: context.Cancellation))[resource].Error is { } error)
                throw error;
        }

        async Task<bool> IsCleanedAsync()
        {
            var checkpoint = Path.Combine(broker.DataFolder, "cleaner-offset-checkpoint");
            return File.Exists(checkpoint) && (await File.ReadAllLinesAsync(checkpoint, context.Cancellation)).Contains($"{topic} 0 {records}");
        }
    }
}
