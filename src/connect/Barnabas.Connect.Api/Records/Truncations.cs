using System.Diagnostics.CodeAnalysis;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Records;

/// <summary>Recognizes a table's truncation: a change event with <c>op=t</c>, or the marker that <c>ExtractNewRecordState</c> makes of it.</summary>
[Experimental(Experiments.ConnectorHooks)]
public static class Truncations
{
    private const string Header = "__truncate";
    private const string ObstacleHeader = "__truncate.obstacle";

    /// <summary>The serialized key of a truncation in a compacted topic. A sink reads it as null, and also an empty value with this key.</summary>
    internal static ReadOnlySpan<byte> RecordKey => "__barnabas.truncate"u8;

    /// <summary>Whether a record is a truncate event or its marker.</summary>
    public static bool Matches(ConnectRecord record) =>
        record.Key is null
        && record.Value switch
        {
            Struct envelope => envelope.Schema.Field("source") is not null && envelope.Schema.Field("op") is { } field && envelope.Get(field) is "t",
            IReadOnlyDictionary<object, object?> envelope => envelope.ContainsKey("source") && envelope.GetValueOrDefault("op") is "t",
            _ => IsMarker(record),
        };

    /// <summary>Whether a record is the marker that replaces a truncate event.</summary>
    public static bool IsMarker(ConnectRecord record) => record is { Key: null, Value: null, Headers.Count: > 0 } && record.Headers.Last(Header) is not null;

    /// <summary>Returns the headers of a truncation that no sink may apply. A record with only these headers is a marker.</summary>
    /// <param name="headers">The other headers.</param>
    /// <param name="obstacle">The reason, as a clause for the status of each sink that applies deletes.</param>
    public static ConnectHeaders WithObstacle(ConnectHeaders headers, string obstacle) =>
        headers.Add(Header, new(Schema.String, "true")).Add(ObstacleHeader, new(Schema.String, obstacle));

    internal static string? ObstacleOf(ConnectRecord record) =>
        record.Headers.Last(ObstacleHeader) is { } header ? header.Value as string ?? "its source forbids that" : null;

    internal static ConnectRecord ToMarker(ConnectRecord record) =>
        IsMarker(record)
            ? record
            : record with
            {
                Key = null,
                KeySchema = null,
                Value = null,
                ValueSchema = null,
                Headers = record.Headers.Add(Header, new(Schema.String, "true")),
            };
}
