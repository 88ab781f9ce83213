using System.Text.Json;
using System.Text.Json.Serialization;

namespace Barnabas.Connect.Cdc.Capture;

/// <summary>The position of a snapshot in one table, as offsets store it.</summary>
internal sealed record SnapshotCursor(string Namespace, string Table)
{
    /// <summary>The <see cref="TableScan.KeyColumns"/> to which the keys refer.</summary>
    public string? KeyColumns { get; init; }

    /// <summary>The key of the last row that was written, or null if the table is read from its start.</summary>
    public string[]? After { get; init; }

    /// <summary>A hash of the parts that a blocking snapshot copies. The position is valid only for the same parts.</summary>
    public string? Parts { get; init; }

    /// <summary>The greatest key when an incremental snapshot reached the table.</summary>
    public string[]? Last { get; init; }

    /// <summary>The SQL condition of an incremental snapshot, or null.</summary>
    public string? Filter { get; init; }

    /// <summary>The unique column by which an incremental snapshot orders the rows instead of the key, or null.</summary>
    public string? SurrogateKey { get; init; }

    [JsonIgnore]
    public TableName Name => new(Namespace, Table);

    public static string Format(List<SnapshotCursor> cursors) => JsonSerializer.Serialize(cursors, CursorJson.Default.ListSnapshotCursor);

    /// <exception cref="ConnectException">The text is invalid.</exception>
    public static List<SnapshotCursor> Parse(string? text)
    {
        try
        {
            return text is null ? [] : JsonSerializer.Deserialize(text, CursorJson.Default.ListSnapshotCursor) ?? [];
        }
        catch (JsonException error)
        {
            throw new ConnectException($"The snapshot position in the connector's offset is invalid: {error.Message}", error);
        }
    }

    /// <summary>Returns the cursor for a scan, which starts again if the table's key has changed.</summary>
    public SnapshotCursor For(TableScan scan) => KeyColumns == scan.KeyColumns ? this : this with { KeyColumns = scan.KeyColumns, After = null, Last = null };
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(List<SnapshotCursor>))]
internal sealed partial class CursorJson : JsonSerializerContext;
