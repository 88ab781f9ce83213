using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Source.Horizons;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>The position of the last row read from a table.</summary>
/// <param name="Incrementing">Its incrementing value, or null.</param>
/// <param name="Time">Its time, as the database compares it; null for none.</param>
/// <param name="Key">
/// The other primary key columns as JSON. Rows with the same timestamp and a higher key are still unread. Null if all rows with that timestamp were read.
/// </param>
internal sealed record TablePosition(long? Incrementing, string? Time, string? Key)
{
    // These three fields match Confluent's connector, so offsets are compatible in both directions.
    private const string IncrementingField = "incrementing";
    private const string TimestampField = "timestamp";
    private const string NanosField = "timestamp_nanos";

    private const string TimeField = "timestamp_text";
    private const string KeyField = "timestamp_key";
    private const string EarlyField = "timestamp_early";
    private const string WitnessField = "incrementing_witness";
    private const string RecentField = "recent_rows";
    private const int NanosecondsPerTick = 100;

    /// <summary>The position before the first row.</summary>
    public static TablePosition Start { get; } = new(null, null, null);

    /// <summary>The position to return to if rows appear behind <see cref="Time"/>; null if none can.</summary>
    public EarlyRows? Early { get; init; }

    /// <summary>The table to which <see cref="Incrementing"/> refers; null if unknown.</summary>
    public TableWitness? Witness { get; init; }

    /// <summary>The text of the <see cref="RecentWitness"/> of the rows up to this position, or null.</summary>
    public string? Recent { get; init; }

    /// <summary>Whether another position follows the same row.</summary>
    public bool IsAt(TablePosition other) => (Incrementing, Time, Key) == (other.Incrementing, other.Time, other.Key);

    /// <summary>Converts the position to a Connect source offset.</summary>
    public Dictionary<string, object?> ToMap(ISourceDialect dialect)
    {
        var map = new Dictionary<string, object?>();
        if (Incrementing is { } number)
            map[IncrementingField] = number;
        if (Incrementing is not null && Witness is not null)
            map[WitnessField] = Witness.ToString();
        if (Recent is not null)
            map[RecentField] = Recent;
        if (Time is null)
            return map;
        if (dialect.InstantOf(Time) is { } instant)
        {
            map[TimestampField] = (long)Math.Floor((instant - DateTime.UnixEpoch).TotalMilliseconds);
            map[NanosField] = (instant.Ticks % TimeSpan.TicksPerSecond) * NanosecondsPerTick;
        }

        map[TimeField] = Time;
        if (Key is not null)
            map[KeyField] = Key;
        if (Early is not null)
            map[EarlyField] = Early.ToString();
        return map;
    }

    /// <summary>Reads an offset; null is the start.</summary>
    public static TablePosition Of(IReadOnlyDictionary<string, object?>? map, ISourceDialect dialect) =>
        map is null ? Start : Parse(map, dialect) with { Recent = map.GetValueOrDefault(RecentField) as string };

    private static TablePosition Parse(IReadOnlyDictionary<string, object?> map, ISourceDialect dialect)
    {
        var number = map.GetValueOrDefault(IncrementingField) as long?;
        var early = EarlyRows.Parse(map.GetValueOrDefault(EarlyField) as string);
        if (map.GetValueOrDefault(TimeField) is string time)
            return new TablePosition(number, time, map.GetValueOrDefault(KeyField) as string) { Early = early };
        if (map.GetValueOrDefault(TimestampField) is not long milliseconds)
            return new TablePosition(number, null, null) { Witness = TableWitness.Parse(map.GetValueOrDefault(WitnessField) as string) };
        var instant = DateTime.UnixEpoch.AddMilliseconds(milliseconds);
        if (map.GetValueOrDefault(NanosField) is long nanos)
            instant = instant.AddTicks((nanos / NanosecondsPerTick) - (instant.Ticks % TimeSpan.TicksPerSecond));
        return new TablePosition(number, dialect.TimeOf(instant), null);
    }
}
