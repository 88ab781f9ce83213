namespace Confluent.Kafka;

/// <summary>A message timestamp and its type.</summary>
public readonly struct Timestamp : IEquatable<Timestamp>
{
    /// <summary>The Unix epoch, 1970-01-01.</summary>
    public static readonly DateTime UnixTimeEpoch = DateTime.UnixEpoch;

    /// <summary>Creates a timestamp from Unix epoch milliseconds.</summary>
    public Timestamp(long unixTimestampMs, TimestampType type)
    {
        UnixTimestampMs = unixTimestampMs;
        Type = type;
    }

    /// <summary>Creates a timestamp from a date. An unspecified kind is treated as local time.</summary>
    public Timestamp(DateTime dateTime, TimestampType type)
        : this(DateTimeToUnixTimestampMs(dateTime), type) { }

    /// <summary>Creates a CreateTime timestamp from a date. An unspecified kind is treated as local time.</summary>
    public Timestamp(DateTime dateTime)
        : this(dateTime, TimestampType.CreateTime) { }

    /// <summary>Creates a CreateTime timestamp from a date.</summary>
    public Timestamp(DateTimeOffset dateTimeOffset)
        : this(dateTimeOffset.ToUnixTimeMilliseconds(), TimestampType.CreateTime) { }

    /// <summary>An unset timestamp.</summary>
    public static Timestamp Default => default;

    /// <summary>The timestamp type.</summary>
    public TimestampType Type { get; }

    /// <summary>The time in Unix epoch milliseconds.</summary>
    public long UnixTimestampMs { get; }

    /// <summary>The date in UTC.</summary>
    public DateTime UtcDateTime => UnixTimestampMsToDateTime(UnixTimestampMs);

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(Timestamp a, Timestamp b) => a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(Timestamp a, Timestamp b) => !a.Equals(b);

    /// <summary>Converts a date to Unix epoch milliseconds. An unspecified kind is treated as local time.</summary>
    public static long DateTimeToUnixTimestampMs(DateTime dateTime) => new DateTimeOffset(dateTime.ToUniversalTime()).ToUnixTimeMilliseconds();

    /// <summary>Converts Unix epoch milliseconds to a UTC date.</summary>
    public static DateTime UnixTimestampMsToDateTime(long unixMillisecondsTimestamp) => UnixTimeEpoch.AddMilliseconds(unixMillisecondsTimestamp);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is Timestamp other && Equals(other);

    /// <inheritdoc/>
    public bool Equals(Timestamp other) => other.Type == Type && other.UnixTimestampMs == UnixTimestampMs;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Type, UnixTimestampMs);
}
