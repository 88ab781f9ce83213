namespace Barnabas.Client.Networking;

/// <summary>Adapts the timeouts that callers pass.</summary>
internal static class Timeouts
{
    /// <summary>The longest timeout that timers and request fields accept: about 25 days.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromMilliseconds(int.MaxValue);

    /// <summary>Caps a timeout at <see cref="Max"/>. An infinite timeout is capped too.</summary>
    public static TimeSpan Limit(TimeSpan timeout) => timeout == Timeout.InfiniteTimeSpan || timeout > Max ? Max : timeout;
}
