using System.Globalization;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>The parameters of a record search. Immutable.</summary>
internal sealed record RecordQuery
{
    private const int MaxRecords = 500;

    public required string Topic { get; init; }

    /// <summary>The partition; null for all.</summary>
    public int? Partition { get; init; }

    public SearchFrom From { get; init; }

    /// <summary>An offset, or a time in Unix epoch milliseconds.</summary>
    public long At { get; init; }

    /// <summary>The offsets at which to resume a previous search, by partition, or null for a new search.</summary>
    public IReadOnlyDictionary<int, long>? Positions { get; init; }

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
        return new RecordQuery
        {
            Topic = topic,
            Partition = query.Number("partition") is { } partition ? (int)partition : null,
            From = from,
            At = from is SearchFrom.Offset or SearchFrom.Time
                ? query.Number("at") ?? throw new FormatException("at is missing: specify an offset, or a time in Unix epoch milliseconds")
                : 0,
            Positions = query["on"] is { Length: > 0 } on ? ParsePositions(on) : null,
            Filter = new RecordFilter(query["text"].Trim(), query["key"].Trim(), query["path"].Trim()),
            Most = (int)Math.Clamp(query.Number("most") ?? Math.Min(50, most), 1, most),
        };
    }

    public static string Write(IEnumerable<KeyValuePair<int, long>> positions) =>
        string.Join(',', positions.Select(position => string.Create(CultureInfo.InvariantCulture, $"{position.Key}:{position.Value}")));

    private static Dictionary<int, long> ParsePositions(string text)
    {
        var positions = new Dictionary<int, long>();
        foreach (var part in text.Split(','))
        {
            if (
                part.Split(':') is not [var partition, var offset]
                || !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || !long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out var position)
            )
                throw new FormatException($"on must be PARTITION:OFFSET,..., not {text}");
            positions[number] = position;
        }
        return positions;
    }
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
