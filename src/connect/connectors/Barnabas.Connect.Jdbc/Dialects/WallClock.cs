namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Converts local times in <c>db.timezone</c>. Only UTC times are looked up: .NET resolves local times at a transition differently by zone.</summary>
internal static class WallClock
{
    /// <summary>
    /// Returns the instant of a local time; null outside the years 1 to 9999. As in PostgreSQL and Java, a repeated time means its second occurrence, and
    /// a skipped time has the offset before the transition.
    /// </summary>
    public static DateTime? InstantOf(DateTime local, TimeZoneInfo zone)
    {
        if (ReferenceEquals(zone, TimeZoneInfo.Utc))
            return DateTime.SpecifyKind(local, DateTimeKind.Utc);
        var later = OffsetAt(local.Ticks + TimeSpan.TicksPerDay, zone);
        var ticks = local.Ticks - (OffsetAt(local.Ticks - later, zone) == later ? later : OffsetAt(local.Ticks - TimeSpan.TicksPerDay, zone));
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? new DateTime(ticks, DateTimeKind.Utc) : null;
    }

    /// <summary>
    /// Converts an instant to a local time that is a lower bound for all rows written afterwards. If clocks are set back, an instant in the first occurrence of
    /// the repeated hour is converted with the UTC offset of the second occurrence.
    /// </summary>
    public static DateTimeOffset LowerBound(DateTime instant, TimeZoneInfo zone)
    {
        var offset = OffsetAt(instant.Ticks, zone);
        var setback = offset - OffsetAt(instant.Ticks + TimeSpan.TicksPerDay, zone);
        if (setback > 0)
            offset = OffsetAt(instant.Ticks + setback, zone);
        return new DateTimeOffset(instant.Ticks, TimeSpan.Zero).ToOffset(TimeSpan.FromMinutes(offset / TimeSpan.TicksPerMinute));
    }

    /// <summary>Removes the fractional seconds.</summary>
    public static DateTime WholeSecond(DateTime time) => time.AddTicks(-(time.Ticks % TimeSpan.TicksPerSecond));

    private static long OffsetAt(long utcTicks, TimeZoneInfo zone) =>
        zone.GetUtcOffset(new DateTime(Math.Clamp(utcTicks, 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc)).Ticks;
}
