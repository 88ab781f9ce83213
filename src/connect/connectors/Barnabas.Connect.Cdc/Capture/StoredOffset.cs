namespace Barnabas.Connect.Cdc.Capture;

/// <summary>A source offset that this connector or Debezium has written. Values are primitive, as Kafka Connect requires.</summary>
internal sealed record StoredOffset(IReadOnlyDictionary<string, object?> Fields)
{
    public const string FormatKey = "barnabas_format";
    public const long Format = 2;

    /// <summary>Whether this connector wrote the offset, and not Debezium or a user.</summary>
    public bool IsOwn => Fields.ContainsKey(FormatKey);

    /// <summary>Whether the initial snapshot is unfinished.</summary>
    public bool IsInSnapshot =>
        Text("snapshot")?.ToUpperInvariant() is "TRUE" or "INITIAL"
        && Fields.GetValueOrDefault("snapshot_completed") is not true
        && Fields.GetValueOrDefault("last_snapshot_record") is not true;

    public string? Text(string key) => Fields.GetValueOrDefault(key) is { } value ? Convert.ToString(value, CultureInfo.InvariantCulture) : null;

    /// <exception cref="ConnectException">The value is not an integer.</exception>
    public long? Number(string key) =>
        Fields.GetValueOrDefault(key) switch
        {
            null => null,
            long number => number,
            _ when long.TryParse(Text(key), CultureInfo.InvariantCulture, out var number) => number,
            _ => throw new ConnectException($"The field {key} of the offset is not an integer."),
        };

    public bool HasFields(Dictionary<string, object?> other) =>
        Fields.Count == other.Count && other.All(field => Fields.TryGetValue(field.Key, out var value) && Equals(value, field.Value));
}
