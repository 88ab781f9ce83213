#nullable enable
using Barnabas.Client.Producer;

namespace Confluent.Kafka;

/// <summary>The delivery result of a message, independent of its key and value types.</summary>
internal readonly record struct DeliveryOutcome(Partition Partition, Offset Offset, long Timestamp, PersistenceStatus Status, Error Error);

/// <summary>Tracks a message until its delivery result is reported to the application.</summary>
internal abstract class Delivery(int sizeInBytes) : ICallback, ITimestampTypeReceiver
{
    /// <summary>The size that counts toward the queue limit.</summary>
    public int SizeInBytes => sizeInBytes;

    /// <summary>The owning producer, which is notified after the result is reported.</summary>
    public SharedProducer? Owner { get; set; }

    public string Topic { get; set; } = "";

    /// <summary>Whether the message failed because the producer was disposed, which logs all such messages together.</summary>
    public bool IsDropped { get; set; }

    public DeliveryOutcome Outcome { get; set; }

    /// <summary>Whether reporting runs no application code and can therefore run on the sender loop.</summary>
    public abstract bool CanRunInline { get; }

    protected TimestampType TimestampType { get; private set; } = TimestampType.CreateTime;

    public void OnLogAppendTime() => TimestampType = TimestampType.LogAppendTime;

    /// <summary>Reports the result to the application.</summary>
    public void Run()
    {
        if (!CanRunInline)
            Owner!.RunningHandlers.Value++;
        try
        {
            ReportOutcome(Outcome);
        }
        catch (Exception error) when (!CanRunInline && error is not OutOfMemoryException)
        {
            Owner!.Events.OnDeliveryHandlerFailed(error);
        }
        finally
        {
            if (!CanRunInline)
                Owner!.RunningHandlers.Value--;
            Owner!.OnReported(this);
        }
    }

    protected abstract void ReportOutcome(DeliveryOutcome outcome);
}

/// <summary>A fire-and-forget message. Its failure is logged, which runs the application's log handler.</summary>
internal sealed class SilentDelivery(int sizeInBytes) : Delivery(sizeInBytes)
{
    public override bool CanRunInline => !Outcome.Error.IsError;

    protected override void ReportOutcome(DeliveryOutcome outcome)
    {
        if (outcome.Error.IsError && !IsDropped)
            Owner!.OnUnobservedFailure(Topic, outcome.Error);
    }
}
