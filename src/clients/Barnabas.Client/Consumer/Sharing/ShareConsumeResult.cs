namespace Barnabas.Client.Consumer.Sharing;

/// <summary>A record delivered to a share consumer.</summary>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
/// <param name="Record">The record.</param>
/// <param name="DeliveryCount">The number of deliveries, including this one.</param>
public readonly record struct ShareConsumeResult<TKey, TValue>(ConsumeResult<TKey, TValue> Record, int DeliveryCount);
