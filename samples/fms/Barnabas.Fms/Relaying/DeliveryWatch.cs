using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Fms.Relaying;

/// <summary>Records the first delivery failure, after which no offsets may be committed.</summary>
internal sealed class DeliveryWatch : IDeliveryHandler
{
    private KafkaException? _failure;

    public void OnDelivery(in DeliveryReport report, KafkaException? error, object? state)
    {
        if (error is not null)
            Interlocked.CompareExchange(ref _failure, error, null);
    }

    /// <exception cref="KafkaException">A record was not delivered.</exception>
    public void ThrowIfFailed()
    {
        if (Volatile.Read(ref _failure) is { } failure)
            throw new KafkaException(failure.ErrorCode, $"an output was not delivered: {failure.Message}", failure);
    }
}
