namespace Barnabas.Client.Producer;

/// <summary>A delivery handler's state that needs the timestamp type, which <see cref="DeliveryReport"/> does not have.</summary>
internal interface ITimestampTypeReceiver
{
    /// <summary>Called before the delivery handler if the broker has replaced the record's timestamp with the log append time.</summary>
    void OnLogAppendTime();
}
