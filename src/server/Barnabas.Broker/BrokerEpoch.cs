namespace Barnabas.Broker;

/// <summary>
/// The epoch of this broker's registration. <see cref="Node.BrokerLifecycle"/> updates it, and components that are created before the registration read it.
/// Thread-safe.
/// </summary>
internal sealed class BrokerEpoch
{
    private long _value = -1;

    /// <summary>The epoch, or -1 before registration.</summary>
    public long Value => Interlocked.Read(ref _value);

    public void Update(long value) => Interlocked.Exchange(ref _value, value);
}
