using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using SizeConsumer = Barnabas.Client.Consumer.Sharing.ShareConsumer<object?, object?>;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>kafka-share-consumer-perf-test: measures share consumer throughput.</summary>
internal sealed class ShareConsumerPerformanceVerb : Verb
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(10);

    private readonly ShareConsumerPerformanceOptions _all = new();
    private long _records;
    private long _bytes;

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.ParseOrHelp(arguments);
        _all.Check(options, context.Out);
        var configurations = _all.ConsumerProperties(options).Select(properties => ToolOptions.ShareConsumerOptionsOf(LoginFile.Complete(properties))).ToList();
        var progress = new ShareConsumerProgress(context.Out, _all.DateFormat(options, context.Time), context.Time);
        if (!_all.HidesHeader(options))
            ShareConsumerProgress.PrintHeader(context.Out);
        await context.Out.FlushAsync();
        var environment = ToolEnvironment.Of(context);
        var consumers = configurations.ConvertAll(configuration => new SizeConsumer(configuration, Deserializers.Ignore, Deserializers.Ignore, environment));
        try
        {
            await RunAsync(context, consumers, configurations, options, progress);
            return 0;
        }
        catch (KafkaException error)
        {
            context.Out.WriteLine(error.Message);
            return 1;
        }
        finally
        {
            foreach (var consumer in consumers)
                await consumer.DisposeAsync();
        }
    }

    private async Task RunAsync(
        VerbContext context,
        List<SizeConsumer> consumers,
        List<ConsumerOptions> configurations,
        ArgumentSet options,
        ShareConsumerProgress progress
    )
    {
        foreach (var consumer in consumers)
            consumer.Subscribe([_all.Topic(options)]);
        var status = new StatusLine(context);
        var consumed = await Task.WhenAll(consumers.Select((consumer, at) => ReadAsync(context, consumer, at + 1, options, progress, status)));
        status.Clear();
        if (_all.PrintsConsumers(options))
            for (var at = 0; at < consumers.Count; at++)
                progress.PrintConsumer(at + 1, configurations[at].ClientId, consumed[at].Records, consumed[at].Bytes);
        if (_records < _all.Records(options))
            context.Out.WriteLine(_all.TimeoutWarning(options));

        foreach (var consumer in consumers)
            await consumer.CommitAsync(CancellationToken.None);
        progress.PrintTotal(_records, _bytes);
        if (_all.PrintsMetrics(options))
            for (var at = 0; at < consumers.Count; at++)
                MetricsTable.Print(
                    context.Out,
                    "consumer-share-fetch-manager-metrics",
                    configurations[at].ClientId,
                    ("records-consumed-total", consumed[at].Records),
                    ("bytes-consumed-total", consumed[at].Bytes)
                );
    }

    private async Task<(long Records, long Bytes)> ReadAsync(
        VerbContext context,
        SizeConsumer consumer,
        int number,
        ArgumentSet options,
        ShareConsumerProgress progress,
        StatusLine status
    )
    {
        var (targetCount, timeout, interval) = (_all.Records(options), _all.Timeout(options), _all.Interval(options));
        var lastRecord = context.Time.GetTimestamp();
        var lastReport = context.Time.GetUtcNow();
        var (records, bytes, lastRecords, lastBytes) = (0L, 0L, 0L, 0L);
        while (Interlocked.Read(ref _records) < targetCount && context.Time.GetElapsedTime(lastRecord) <= timeout && !context.Stop.IsCancellationRequested)
        {
            var polled = await consumer.PollAsync(PollTimeout, CancellationToken.None);
            if (polled.Count == 0)
                continue;
            lastRecord = context.Time.GetTimestamp();
            var size = polled.Sum(result => (long)Math.Max(0, result.Record.KeySizeInBytes) + Math.Max(0, result.Record.ValueSizeInBytes));
            (records, bytes) = (records + polled.Count, bytes + size);
            Interlocked.Add(ref _records, polled.Count);
            Interlocked.Add(ref _bytes, size);
            if (!_all.IsDetailed(options))
                status.Show(() => $"{Interlocked.Read(ref _records):N0} of {targetCount:N0} records");
            var now = context.Time.GetUtcNow();
            if (now - lastReport < interval)
                continue;
            if (_all.IsDetailed(options))
                progress.PrintInterval(lastReport, now, number, records, bytes, records - lastRecords, bytes - lastBytes);
            (lastReport, lastRecords, lastBytes) = (now, records, bytes);
        }

        return (records, bytes);
    }
}
