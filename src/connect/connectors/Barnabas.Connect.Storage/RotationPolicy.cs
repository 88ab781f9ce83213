namespace Barnabas.Connect.Storage;

/// <summary>The timestamps that determine when a partition's open files are rotated, in Unix epoch milliseconds.</summary>
/// <param name="FirstTimestamp">The extracted timestamp of the first record.</param>
/// <param name="Period">The time partition of the first record.</param>
/// <param name="ScheduledAt">The wall-clock time of the scheduled rotation.</param>
internal readonly record struct BatchStart(long FirstTimestamp, long Period, long ScheduledAt);

/// <summary>Decides when open files are committed. An interval that is not positive is disabled.</summary>
internal sealed record RotationPolicy(int FlushSize, long IntervalMs, long ScheduleMs, TimeZoneInfo Zone)
{
    /// <summary>The default of <see cref="MaxAgeMs"/> if no setting rotates files by time. Kafka could otherwise delete unstored records.</summary>
    public const long DefaultMaxAgeMs = TimeSpan.MillisecondsPerHour;

    /// <summary>The wall-clock time after its first record at which a batch is committed.</summary>
    public long MaxAgeMs { get; init; }

    /// <summary>
    /// Starts a batch and computes its rotation deadline. The deadline is computed when the batch's first record arrives, so that the first record after an
    /// idle period is not committed alone.
    /// </summary>
    public BatchStart Start(long timestamp, long period, long now)
    {
        // No record with a correct time would end a batch that starts far in the future.
        var deadline = IntervalMs > 0 && timestamp > now && timestamp - now > IntervalMs ? now + IntervalMs : long.MaxValue;
        if (MaxAgeMs > 0)
            deadline = Math.Min(deadline, now + MaxAgeMs);
        if (ScheduleMs <= 0)
            return new BatchStart(timestamp, period, deadline);
        var sinceMidnight = (long)TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(now), Zone).TimeOfDay.TotalMilliseconds;
        var scheduledAt = now + Math.Min(ScheduleMs - (sinceMidnight % ScheduleMs), TimeSpan.MillisecondsPerDay - sinceMidnight);
        return new BatchStart(timestamp, period, Math.Min(scheduledAt, deadline));
    }

    /// <summary>Describes the events that commit the open files, for the task's status.</summary>
    public string Describe()
    {
        var size = FormattableString.Invariant($"{FlushSize} records in one partition (flush.size)");
        var interval = IntervalMs > 0 ? FormattableString.Invariant($", or a span of {IntervalMs} ms (rotate.interval.ms)") : "";
        var schedule =
            ScheduleMs > 0 ? FormattableString.Invariant($", or the rotation every {ScheduleMs} ms (rotate.schedule.interval.ms)")
            : IntervalMs > 0 ? ""
            : MaxAgeMs > 0 ? FormattableString.Invariant($", or {MaxAgeMs} ms after the first of them. To write files sooner, set rotate.schedule.interval.ms")
            : ". To write files on a schedule too, set rotate.schedule.interval.ms";
        return size + interval + schedule;
    }

    /// <summary>Whether a record belongs in the next batch. Late records stay in the open batch, so that they do not cause tiny files.</summary>
    public bool EndsBefore(BatchStart batch, long timestamp, long period) =>
        IntervalMs > 0 && (timestamp - batch.FirstTimestamp >= IntervalMs || period > batch.Period);

    /// <summary>Whether a batch is due for rotation according to wall-clock time.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="idleSince">The start of the wall-clock interval after which a quiet partition is committed.</param>
    /// <param name="now">The wall clock.</param>
    public bool IsDue(BatchStart batch, long idleSince, long now) => now >= batch.ScheduledAt || (IntervalMs > 0 && now - idleSince >= IntervalMs);
}
