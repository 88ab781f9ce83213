using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using BatchConsumer = Barnabas.Client.Consumer.Consumer<object?, object?>;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>kafka-consumer-perf-test: measures consumer throughput.</summary>
internal sealed class ConsumerPerformanceVerb : Verb
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(100);

    private readonly ConsumerPerformanceOptions _all = new();

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.ParseOrHelp(arguments);
        _all.Check(options, context.Out);
        var consumerOptions = ConsumerOptions.Parse(LoginFile.Complete(_all.ConsumerProperties(options)));
        var dates = _all.DateFormat(options, context.Time);
        if (!_all.HidesHeader(options))
            ConsumerProgress.PrintHeader(context.Out, _all.IsDetailed(options));
        await context.Out.FlushAsync();
        var joins = new JoinTimes(context.Time);
        ConsumerProgress progress;
        DateTimeOffset end;
        await using (var consumer = new BatchConsumer(consumerOptions, Deserializers.Ignore, Deserializers.Ignore, ToolEnvironment.Of(context)))
        {
            progress = new ConsumerProgress(context.Out, dates, context.Time, _all.Interval(options), _all.IsDetailed(options));
            if (_all.Topic(options) is { } topic)
                consumer.Subscribe([topic], joins);
            else
                consumer.Subscribe(_all.Pattern(options), joins);
            await ReadAsync(context, consumer, options, progress, joins);
            end = context.Time.GetUtcNow();
            consumer.ConfirmPolled();
        }

        progress.PrintTotal(end, (long)joins.Total.TotalMilliseconds);
        if (_all.PrintsMetrics(options))
            MetricsTable.Print(
                context.Out,
                "consumer-fetch-manager-metrics",
                consumerOptions.ClientId,
                ("records-consumed-total", progress.Records),
                ("bytes-consumed-total", progress.Bytes)
            );
        return 0;
    }

    private async Task ReadAsync(VerbContext context, BatchConsumer consumer, ArgumentSet options, ConsumerProgress progress, JoinTimes joins)
    {
        var targetCount = _all.Records(options);
        var timeout = _all.Timeout(options);
        var lastRecord = context.Time.GetTimestamp();
        var status = new StatusLine(context);
        while (progress.Records < targetCount && context.Time.GetElapsedTime(lastRecord) <= timeout && !context.Stop.IsCancellationRequested)
        {
            long? next = null;
            using (var batches = await consumer.PollBatchesAsync(PollTimeout, CancellationToken.None))
            {
                if (batches is null)
                    continue;
                lastRecord = context.Time.GetTimestamp();
                next = Count(batches, progress, targetCount);
                if (next is { } offset)
                {
                    var partition = batches.TopicPartition;
                    batches.Dispose();
                    consumer.Seek(partition, offset);
                }
            }

            progress.Report(joins);
            if (!_all.IsDetailed(options))
                status.Show(() => $"{progress.Records:N0} of {targetCount:N0} records");
        }

        status.Clear();
        if (progress.Records < targetCount)
            context.Out.WriteLine(_all.TimeoutWarning(options));
    }

    // Returns the next offset once the target count is reached; otherwise null.
    private static long? Count(FetchedBatches batches, ConsumerProgress progress, long targetCount)
    {
        var records = progress.Records;
        var bytes = progress.Bytes;
        long? next = null;
        while (next is null && batches.MoveNext())
            foreach (var record in batches.Current.Records())
            {
                if (record.Offset < batches.FirstOffset)
                    continue;
                records++;
                bytes += Math.Max(0, record.KeySizeInBytes) + Math.Max(0, record.ValueSizeInBytes);
                if (records < targetCount)
                    continue;
                next = record.Offset + 1;
                break;
            }

        progress.Records = records;
        progress.Bytes = bytes;
        return next;
    }
}
