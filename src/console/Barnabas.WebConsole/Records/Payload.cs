using System.Text.Json;
using Barnabas.Client.Consumer;
using Barnabas.Schemas.JsonPaths;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>A deserialized key, value or header value.</summary>
/// <param name="Bytes">The serialized bytes.</param>
/// <param name="Kind">The kind of the text.</param>
/// <param name="Text">The complete text. Empty for null and for binary data.</param>
internal sealed record Payload(byte[]? Bytes, ContentKind Kind, string Text)
{
    /// <summary>The maximum length shown in a list.</summary>
    public const int MaxListLength = 2_000;

    /// <summary>The maximum length in the record details: about the default record size limit.</summary>
    public const int MaxDetailLength = 1024 * 1024;

    /// <inheritdoc cref="Content.Format"/>
    public string? Format { get; init; }

    /// <inheritdoc cref="Content.Error"/>
    public string? Error { get; init; }

    /// <inheritdoc cref="Content.HasUnknownFields"/>
    public bool HasUnknownFields { get; init; }

    /// <summary>Whether the format was inferred only from the size and magnitude of the data.</summary>
    public bool IsGuess { get; init; }

    /// <summary>Whether the data could not be converted to text, so that a search cannot exclude it.</summary>
    public bool IsUndecoded { get; init; }

    public Content ToContent(int maxLength)
    {
        var size = Bytes?.Length ?? 0;
        var isBinary = Kind == ContentKind.Binary;
        var text = isBinary ? Convert.ToHexString(Bytes.AsSpan(0, Math.Min(size, maxLength / 2))) : Truncate(Text, maxLength);
        return new Content(Kind, text, size, isBinary ? size <= maxLength / 2 : Text.Length <= maxLength)
        {
            Format = Format,
            Error = Error,
            HasUnknownFields = HasUnknownFields,
            GuessedFrom = IsGuess ? Convert.ToHexString(Bytes!) : null,
            Preview = FindEnvelopePayload(),
        };
    }

    public static string Truncate(string text, int length) =>
        text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)];

    // Kafka Connect's JsonConverter starts every record with the same long schema.
    private string? FindEnvelopePayload()
    {
        if (Kind != ContentKind.Json || Format is not null || !Text.Contains("\"payload\"", StringComparison.Ordinal))
            return null;
        using var json = JsonDocument.Parse(Bytes, new() { MaxDepth = SearchableJson.MaxDepth });
        var root = json.RootElement;
        try
        {
            var isEnvelope = root.ValueKind == JsonValueKind.Object && root.GetPropertyCount() == 2 && root.TryGetProperty("schema", out _);
            return isEnvelope && root.TryGetProperty("payload", out var payload) ? Truncate(payload.GetRawText(), MaxListLength) : null;
        }
        catch (InvalidOperationException)
        {
            // A member name is not valid UTF-16, so this is not an envelope.
            return null;
        }
    }
}

/// <summary>A record with its deserialized key and value.</summary>
internal sealed record DecodedRecord(ConsumeResult<byte[]?, byte[]?> Source, Payload Key, Payload Value)
{
    private const int MaxListHeaders = 50;
    private const int MaxDetailHeaders = 1_000;

    public IEnumerable<(string Name, Payload Value)> Headers => Source.Headers.Select(header => (header.Key, PayloadFormatter.Detect(header.Value?.ToArray())));

    /// <param name="maxLength">The maximum length of the key, of the value, and of all headers together.</param>
    public RecordRow ToRow(int maxLength) =>
        new(Source.Partition, Source.Offset, Source.Timestamp, Key.ToContent(maxLength), Value.ToContent(maxLength), TakeHeaders(maxLength))
        {
            HeaderCount = Source.Headers.Count,
        };

    private List<HeaderRow> TakeHeaders(int maxLength)
    {
        var (rows, remaining) = (new List<HeaderRow>(), maxLength);
        foreach (var (name, value) in Headers.Take(maxLength > Payload.MaxListLength ? MaxDetailHeaders : MaxListHeaders).TakeWhile(_ => remaining > 0))
        {
            var row = new HeaderRow(
                name.Length > remaining ? Payload.Truncate(name, remaining) + "…" : name,
                value.ToContent(remaining) with
                {
                    Preview = null,
                }
            );
            rows.Add(row);
            remaining -= row.Key.Length + row.Value.Text.Length;
        }
        return rows;
    }
}
