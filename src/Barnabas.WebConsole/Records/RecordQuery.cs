using System.Globalization;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>What is looked for in a topic, and where. Immutable.</summary>
internal sealed record RecordQuery
{
    private const int MostRecords = 500;

    public required string Topic { get; init; }

    /// <summary>The partition; null for all.</summary>
    public int? Partition { get; init; }

    public SearchFrom From { get; init; }

    /// <summary>An offset, or a time in milliseconds since 1970.</summary>
    public long At { get; init; }

    /// <summary>Where a search before this one has ended, by partition; null for a new one.</summary>
    public IReadOnlyDictionary<int, long>? Positions { get; init; }

    public RecordFilter Filter { get; init; } = new("", "", "");

    /// <summary>How many records are wanted.</summary>
    public int Most { get; init; } = 50;

    /// <exception cref="FormatException">A part of it has no such form; the message says which.</exception>
    public static RecordQuery Parse(string topic, Query query, int most = MostRecords)
    {
        var from = query["from"] switch
        {
            "" or "newest" => SearchFrom.Newest,
            "oldest" => SearchFrom.Oldest,
            "live" => SearchFrom.Live,
            "offset" => SearchFrom.Offset,
            "time" => SearchFrom.Time,
            var other => throw new FormatException($"from is newest, oldest, live, offset or time, not {other}"),
        };
        return new RecordQuery
        {
            Topic = topic,
            Partition = query.Number("partition") is { } partition ? (int)partition : null,
            From = from,
            At = from is SearchFrom.Offset or SearchFrom.Time
                ? query.Number("at") ?? throw new FormatException("at is missing: the offset, or the time in milliseconds since 1970")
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
            if (part.Split(':') is not [var partition, var offset] || !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || !long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out var position))
                throw new FormatException($"on is PARTITION:OFFSET,..., not {text}");
            positions[number] = position;
        }
        return positions;
    }
}

/// <summary>Where a search begins.</summary>
internal enum SearchFrom
{
    /// <summary>At the newest record, and goes back.</summary>
    Newest,

    /// <summary>At the oldest one.</summary>
    Oldest,

    /// <summary>At an offset of each partition.</summary>
    Offset,

    /// <summary>At a time.</summary>
    Time,

    /// <summary>With what is written from now on; it has no end.</summary>
    Live,
}
