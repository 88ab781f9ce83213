namespace Barnabas.Client.Producer;

/// <summary>The delivery handler and report data of one record.</summary>
internal readonly record struct PendingDelivery(IDeliveryHandler? Handler, object? State, long Timestamp, int KeyBytes, int ValueBytes);
