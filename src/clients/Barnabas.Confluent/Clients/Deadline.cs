#nullable enable
namespace Confluent.Kafka;

/// <summary>The end of a blocking call's timeout. As in librdkafka, a negative timeout is infinite.</summary>
internal readonly struct Deadline(TimeSpan timeout)
{
    /// <summary>Represents an infinite timeout; timers and the protocol accept at most <see cref="int.MaxValue"/> milliseconds.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromDays(20);

    private readonly long _start = TimeProvider.System.GetTimestamp();

    public bool HasExpired => Remaining(Longest) == TimeSpan.Zero;

    /// <summary>Converts an application's timeout to one that timers accept.</summary>
    public static TimeSpan Finite(TimeSpan timeout) => timeout < TimeSpan.Zero || timeout > Longest ? Longest : timeout;

    /// <summary>The remaining time, between zero and <paramref name="limit"/>.</summary>
    public TimeSpan Remaining(TimeSpan limit) =>
        timeout < TimeSpan.Zero ? limit : TimeSpan.FromTicks(Math.Clamp((timeout - TimeProvider.System.GetElapsedTime(_start)).Ticks, 0, limit.Ticks));
}
