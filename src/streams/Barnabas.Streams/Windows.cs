namespace Barnabas.Streams;

/// <summary>
/// A time range in Unix epoch milliseconds. The end is exclusive for a <see cref="TimeWindows">time window</see> and inclusive for a session.
/// </summary>
/// <param name="Start">The start time.</param>
/// <param name="End">The end time.</param>
public readonly record struct Window(long Start, long End);

/// <summary>A key in a window.</summary>
/// <param name="Key">The key.</param>
/// <param name="Window">The window.</param>
public readonly record struct Windowed<TKey>(TKey Key, Window Window) : IWindowed;

/// <summary>A windowed key, independent of the key type.</summary>
internal interface IWindowed
{
    Window Window { get; }
}

/// <summary>Specifies when windowed results are emitted.</summary>
public enum EmitStrategy
{
    /// <summary>Emit on every update.</summary>
    OnWindowUpdate,

    /// <summary>Emit once, when the window closes.</summary>
    OnWindowClose,
}

/// <summary>Fixed-size windows: tumbling by default, or hopping if the advance is smaller than the size.</summary>
public sealed record TimeWindows
{
    private TimeWindows(TimeSpan size, TimeSpan grace)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(size, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(grace, TimeSpan.Zero);
        (Size, Advance, Grace) = (size, size, grace);
    }

    /// <summary>The window size.</summary>
    public TimeSpan Size { get; }

    /// <summary>The interval between the starts of consecutive windows.</summary>
    public TimeSpan Advance { get; private init; }

    /// <summary>How long a window accepts out-of-order records after it ends.</summary>
    public TimeSpan Grace { get; }

    internal long SizeMilliseconds => (long)Size.TotalMilliseconds;

    internal long AdvanceMilliseconds => (long)Advance.TotalMilliseconds;

    internal long GraceMilliseconds => (long)Grace.TotalMilliseconds;

    /// <summary>Creates tumbling windows with a grace period.</summary>
    public static TimeWindows OfSizeAndGrace(TimeSpan size, TimeSpan grace) => new(size, grace);

    /// <summary>Creates tumbling windows without a grace period.</summary>
    public static TimeWindows OfSizeWithNoGrace(TimeSpan size) => new(size, TimeSpan.Zero);

    /// <summary>Returns hopping windows that start at the given interval.</summary>
    public TimeWindows AdvanceBy(TimeSpan advance)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(advance, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(advance, Size);
        return this with { Advance = advance };
    }

    /// <summary>Returns the windows that contain a timestamp, in order.</summary>
    internal IEnumerable<Window> For(long time)
    {
        var (size, advance) = (SizeMilliseconds, AdvanceMilliseconds);
        for (var start = Math.Max(0, time - size + advance) / advance * advance; start <= time; start += advance)
            yield return new Window(start, start + size);
    }
}

/// <summary>One window per key, with a fixed start and no end.</summary>
public sealed record UnlimitedWindows
{
    private UnlimitedWindows() { }

    /// <summary>The start of the window. Earlier records belong to no window.</summary>
    public DateTimeOffset Start { get; private init; } = DateTimeOffset.UnixEpoch;

    /// <summary>Creates an unlimited window that starts at the Unix epoch.</summary>
    public static UnlimitedWindows Of() => new();

    /// <summary>Returns an unlimited window with the given start time.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is before the Unix epoch.</exception>
    public UnlimitedWindows StartOn(DateTimeOffset start)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(start, DateTimeOffset.UnixEpoch);
        return this with { Start = start };
    }

    /// <summary>Returns the windows that contain a timestamp.</summary>
    internal IEnumerable<Window> For(long time) => Start.ToUnixTimeMilliseconds() is var start && time >= start ? [new Window(start, long.MaxValue)] : [];
}

/// <summary>Fixed-size windows that end at a record or start just after one.</summary>
public sealed record SlidingWindows
{
    private SlidingWindows(TimeSpan difference, TimeSpan grace)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(difference, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(grace, TimeSpan.Zero);
        (TimeDifference, Grace) = (difference, grace);
    }

    /// <summary>The maximum time difference between two records in a window.</summary>
    public TimeSpan TimeDifference { get; }

    /// <summary>How long a window accepts out-of-order records after it ends.</summary>
    public TimeSpan Grace { get; }

    internal long DifferenceMilliseconds => (long)TimeDifference.TotalMilliseconds;

    internal long GraceMilliseconds => (long)Grace.TotalMilliseconds;

    /// <summary>Creates sliding windows with a grace period.</summary>
    public static SlidingWindows OfTimeDifferenceAndGrace(TimeSpan difference, TimeSpan grace) => new(difference, grace);

    /// <summary>Creates sliding windows without a grace period.</summary>
    public static SlidingWindows OfTimeDifferenceWithNoGrace(TimeSpan difference) => new(difference, TimeSpan.Zero);
}

/// <summary>Windows that group the records of a key into sessions, separated by a gap of inactivity.</summary>
public sealed record SessionWindows
{
    private SessionWindows(TimeSpan gap, TimeSpan grace)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(gap, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(grace, TimeSpan.Zero);
        (InactivityGap, Grace) = (gap, grace);
    }

    /// <summary>The period without records that ends a session.</summary>
    public TimeSpan InactivityGap { get; }

    /// <summary>How long a session accepts out-of-order records after the inactivity gap.</summary>
    public TimeSpan Grace { get; }

    internal long GapMilliseconds => (long)InactivityGap.TotalMilliseconds;

    internal long GraceMilliseconds => (long)Grace.TotalMilliseconds;

    /// <summary>Creates session windows with a grace period.</summary>
    public static SessionWindows OfInactivityGapAndGrace(TimeSpan inactivityGap, TimeSpan grace) => new(inactivityGap, grace);

    /// <summary>Creates session windows without a grace period.</summary>
    public static SessionWindows OfInactivityGapWithNoGrace(TimeSpan inactivityGap) => new(inactivityGap, TimeSpan.Zero);
}

/// <summary>The maximum time difference between records in a stream-stream join.</summary>
public sealed record JoinWindows
{
    private JoinWindows(TimeSpan difference, TimeSpan grace)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(difference, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(grace, TimeSpan.Zero);
        (Before, After, Grace) = (difference, difference, grace);
    }

    /// <summary>How much older the other stream's record may be.</summary>
    public TimeSpan Before { get; init; }

    /// <summary>How much newer the other stream's record may be.</summary>
    public TimeSpan After { get; init; }

    /// <summary>The grace period for out-of-order records.</summary>
    public TimeSpan Grace { get; }

    internal long BeforeMilliseconds => (long)Before.TotalMilliseconds;

    internal long AfterMilliseconds => (long)After.TotalMilliseconds;

    internal long GraceMilliseconds => (long)Grace.TotalMilliseconds;

    /// <summary>Creates a join window with the given maximum time difference and grace period.</summary>
    public static JoinWindows OfTimeDifferenceAndGrace(TimeSpan difference, TimeSpan grace) => new(difference, grace);

    /// <summary>Creates a join window with the given maximum time difference and no grace period.</summary>
    public static JoinWindows OfTimeDifferenceWithNoGrace(TimeSpan difference) => new(difference, TimeSpan.Zero);
}

internal static class Durations
{
    /// <summary>Adds durations. The sum saturates at <see cref="TimeSpan.MaxValue"/>, which as a retention means that windows never expire.</summary>
    public static TimeSpan Sum(params TimeSpan[] parts) => new(long.CreateSaturating(parts.Sum(part => (decimal)part.Ticks)));
}
