namespace Barnabas.Client.Producer;

/// <summary>Implemented by the state object of a delivery handler to receive the timestamp type, which <see cref="DeliveryReport"/> does not include.</summary>
internal interface ITimestampTypeReceiver
{
    /// <summary>Called before the delivery handler if the broker has replaced the record's timestamp with the log append time.</summary>
    void OnLogAppendTime();
}
