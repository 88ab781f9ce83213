using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Barnabas.Client.Networking;
using Barnabas.Protocol;

namespace Barnabas.Client.Telemetry;

/// <summary>
/// Spans and metrics that follow the OpenTelemetry messaging conventions. Enable them with <c>AddSource(ClientTelemetry.Name)</c> and
/// <c>AddMeter(ClientTelemetry.Name)</c>. They have no cost without a listener.
/// </summary>
public static class ClientTelemetry
{
    /// <summary>The name of the activity source and of the meter.</summary>
    public const string Name = "Barnabas.Client";

    internal static readonly Meter Meter = new(Name, ClientVersion.Text);
    private static readonly Counter<long> Sent = Meter.CreateCounter<long>(
        "messaging.client.sent.messages",
        "{message}",
        "Records that were delivered or have failed."
    );
    private static readonly Counter<long> Consumed = Meter.CreateCounter<long>(
        "messaging.client.consumed.messages",
        "{message}",
        "Records delivered to consumers."
    );

    // The boundaries that the conventions advise. OpenTelemetry's defaults suit milliseconds, not seconds.
    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
    };
    private static readonly Histogram<double> Duration = Meter.CreateHistogram<double>(
        "messaging.client.operation.duration",
        "s",
        "Time from a batch's first record to its delivery or failure.",
        advice: Seconds
    );
    private static readonly Histogram<double> ProcessDuration = Meter.CreateHistogram(
        "messaging.process.duration",
        "s",
        "Duration of a handler's call.",
        advice: Seconds
    );

    internal static bool MeasuresProcessing => ProcessDuration.Enabled;

    internal static ActivitySource Source { get; } = new(Name, ClientVersion.Text);

    internal static void CountSent(TopicPartition partition, int records, long milliseconds, KafkaException? error)
    {
        if (!Sent.Enabled && !Duration.Enabled)
            return;
        var tags = Tags("send", partition);
        if (error is not null)
            tags.Add("error.type", ErrorCodes.Name(error.ErrorCode));
        Sent.Add(records, tags);
        Duration.Record(milliseconds / 1000.0, tags);
    }

    internal static void CountConsumed(TopicPartition partition, int records, string? group)
    {
        if (!Consumed.Enabled || records == 0)
            return;
        var tags = Tags("poll", partition);
        if (group is not null)
            tags.Add("messaging.consumer.group.name", group);
        Consumed.Add(records, tags);
    }

    internal static void CountProcessed(TopicPartition partition, string group, TimeSpan duration, Exception? error)
    {
        var tags = Tags("process", partition);
        tags.Add("messaging.consumer.group.name", group);
        if (error is not null)
            tags.Add("error.type", error.GetType().FullName);
        ProcessDuration.Record(duration.TotalSeconds, tags);
    }

    internal static Measurement<long> Lag(TopicPartition partition, string group, long records)
    {
        var tags = Tags("poll", partition);
        tags.Add("messaging.consumer.group.name", group);
        return new(records, tags);
    }

    private static TagList Tags(string operation, TopicPartition partition) =>
        new()
        {
            { "messaging.system", "kafka" },
            { "messaging.operation.name", operation },
            { "messaging.destination.name", partition.Topic },
            { "messaging.destination.partition.id", partition.Partition.ToString(CultureInfo.InvariantCulture) },
        };
}
