using Barnabas.Client;
using Barnabas.Operations.Probing;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>The parameters of a record search. Immutable.</summary>
internal sealed record RecordQuery
{
    public const int MaxRecords = 500;

    public required string Topic { get; init; }

    /// <summary>The partition; null for all.</summary>
    public int? Partition { get; init; }

    public SearchFrom From { get; init; }

    /// <summary>An offset, or a time in Unix epoch milliseconds.</summary>
    public long At { get; init; }

    /// <summary>The timestamps that a record must have.</summary>
    public TimeRange Times { get; init; } = TimeRange.All;

    /// <summary>The ID of the topic that <see cref="Positions"/> and <see cref="After"/> refer to, or null if it is unknown.</summary>
    public string? TopicId { get; init; }

    /// <summary>The offsets at which to resume a previous search, by partition, or null for a new search.</summary>
    public IReadOnlyDictionary<int, long>? Positions { get; init; }

    /// <summary>The lowest offsets to search, by partition. Other partitions have no lower bound.</summary>
    public IReadOnlyDictionary<int, long>? After { get; init; }

    /// <summary>The isolation level, or null for that of the console's client properties.</summary>
    public IsolationLevel? Isolation { get; init; }

    public PayloadFormat KeyFormat { get; init; }

    public PayloadFormat ValueFormat { get; init; }

    public RecordFilter Filter { get; init; } = new("", "", "");

    /// <summary>The maximum number of records to return.</summary>
    public int Most { get; init; } = 50;

    /// <exception cref="FormatException">A parameter is invalid. The message names it.</exception>
    public static RecordQuery Parse(string topic, Query query, int most = MaxRecords)
    {
        var from = query["from"] switch
        {
            "" or "newest" => SearchFrom.Newest,
            "oldest" => SearchFrom.Oldest,
            "live" => SearchFrom.Live,
            "offset" => SearchFrom.Offset,
            "time" => SearchFrom.Time,
            var other => throw new FormatException($"from must be newest, oldest, live, offset or time, not {other}"),
        };
        var at = from is SearchFrom.Offset or SearchFrom.Time
            ? query.Number("at") ?? throw new FormatException("at is missing: specify an offset, or a time in Unix epoch milliseconds")
            : 0;
        var times = new TimeRange(from == SearchFrom.Time ? at : TimeRange.All.Since, query.Number("until") ?? TimeRange.All.Until);
        return new RecordQuery
        {
            Topic = topic,
            Partition = query.Number("partition") is { } partition ? (int)Math.Min(partition, int.MaxValue) : null,
            From = from,
            At = at,
            Times = times.Since < times.Until ? times : throw new FormatException("The end time must be later than the start time."),
            Positions = query["on"] is { Length: > 0 } on ? OffsetToken.Parse(on) : null,
            Isolation = query["isolation"] switch
            {
                "" => null,
                "read_committed" => IsolationLevel.ReadCommitted,
                "read_uncommitted" => IsolationLevel.ReadUncommitted,
                var other => throw new FormatException($"isolation must be read_committed or read_uncommitted, not {other}"),
            },
            KeyFormat = ParseFormat(query, "keyFormat"),
            ValueFormat = ParseFormat(query, "valueFormat"),
            Filter = new RecordFilter(query["text"].Trim(), query["keyText"].Trim(), query["path"].Trim(), query["key"]),
            Most = (int)Math.Clamp(query.Number("most") ?? Math.Min(50, most), 1, most),
        };
    }

    private static PayloadFormat ParseFormat(Query query, string name) =>
        query[name].Length == 0 ? PayloadFormat.Auto
        : Enum.TryParse<PayloadFormat>(query[name], ignoreCase: true, out var format) && Enum.IsDefined(format) ? format
        : throw new FormatException($"{name} must be one of {string.Join(", ", Enum.GetNames<PayloadFormat>())}, not {query[name]}");
}

/// <summary>The starting point of a search.</summary>
internal enum SearchFrom
{
    /// <summary>Search backwards from the newest record.</summary>
    Newest,

    /// <summary>Search from the oldest record.</summary>
    Oldest,

    /// <summary>Search from an offset in each partition.</summary>
    Offset,

    /// <summary>Search from a timestamp.</summary>
    Time,

    /// <summary>Tail new records indefinitely.</summary>
    Live,
}
