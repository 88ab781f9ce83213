using System.Diagnostics;
using System.Globalization;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

/// <summary>Wraps a delivery handler to trace a record from enqueue to delivery.</summary>
internal sealed class TracedDelivery : IDeliveryHandler
{
    private readonly Activity _activity;
    private readonly IDeliveryHandler? _inner;
    private readonly object? _state;

    private TracedDelivery(Activity activity, IDeliveryHandler? inner, object? state) => (_activity, _inner, _state) = (activity, inner, state);

    /// <summary>The application's handler and its state.</summary>
    public (IDeliveryHandler? Handler, object? State) Inner => (_inner, _state);

    /// <summary>Starts a span if there is a listener, and adds its context to the record's headers.</summary>
    public static TracedDelivery? Start<TKey, TValue>(ref ProducerRecord<TKey, TValue> record, IDeliveryHandler? handler, object? state, string clientId)
    {
        // The caller's current activity is left unchanged. If the caller has none, a forwarded record stays in its original trace.
        var current = Activity.Current;
        var parent = current is null && record.Headers is { } headers ? TraceHeaders.Read(headers) : default;
        var activity = ClientTelemetry.Source.StartActivity($"send {record.Topic}", ActivityKind.Producer, parent);
        Activity.Current = current;
        if (activity is null)
            return null;
        if (activity.IsAllDataRequested)
        {
            activity
                .SetTag("messaging.system", "kafka")
                .SetTag("messaging.operation.name", "send")
                .SetTag("messaging.operation.type", "send")
                .SetTag("messaging.destination.name", record.Topic)
                .SetTag("messaging.client.id", clientId);
            if (record.Key is string key)
                activity.SetTag("messaging.kafka.message.key", key);
            if (record.Value is null)
                activity.SetTag("messaging.kafka.message.tombstone", true);
        }

        record = record with { Headers = TraceHeaders.With(record.Headers, activity) };
        return new TracedDelivery(activity, handler, state);
    }

    public void OnDelivery(in DeliveryReport report, KafkaException? error, object? state)
    {
        if (_activity.IsAllDataRequested)
        {
            _activity.SetTag("messaging.destination.partition.id", report.TopicPartition.Partition.ToString(CultureInfo.InvariantCulture));
            if (error is null)
                _activity.SetTag("messaging.kafka.offset", report.Offset);
        }

        End(error);
        _inner?.OnDelivery(report, error, _state);
    }

    /// <summary>Discards the span of a record that could not be enqueued and will be retried.</summary>
    public void Discard()
    {
        _activity.IsAllDataRequested = false;
        _activity.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        _activity.Stop();
    }

    /// <summary>Ends the span of a rejected record.</summary>
    public void End(Exception? error)
    {
        if (error is not null)
        {
            _activity.SetStatus(ActivityStatusCode.Error, error.Message);
            _activity.SetTag("error.type", error is KafkaException known ? ErrorCodes.Name(known.ErrorCode) : error.GetType().FullName);
        }

        _activity.Stop();
    }
}
