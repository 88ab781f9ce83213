using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.PlainJson;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Http.Source;

/// <summary>Extracts records from responses. All entities share one inferred schema, which a lock protects.</summary>
internal sealed partial class ValueReader(HttpSourceConfig config)
{
    private const string OtherKind = "the value at http.offset.json.pointer is a placeholder or of another kind than the offset";

    private readonly Lock _gate = new();
    private readonly JsonConverter _maps = JsonConverter.WithoutSchemas();
    private readonly StructInference _structs = new(keepsIntegers: true);

    /// <summary>Reads the records of a UTF-8 response.</summary>
    /// <param name="body">The response body.</param>
    /// <param name="select">Selects the records to return in <see cref="OffsetMode.Increasing"/>.</param>
    /// <param name="next">The next page named in the response, or null.</param>
    /// <exception cref="DataException">The body is not JSON, or a configured pointer does not match.</exception>
    public IReadOnlyList<ExtractedRecord> Read(
        ReadOnlyMemory<byte> body,
        Func<List<IncreasingOffsets.Candidate>, IncreasingOffsets.Selection> select,
        out string? next
    )
    {
        next = null;
        if (config.Value == "TEXT" && config.Data.SegmentCount == 0 && config.Mode is not (OffsetMode.Increasing or OffsetMode.Chaining) && config.Next is null)
            return [new ExtractedRecord(Schema.String, Encoding.UTF8.GetString(body.Span), null, "")];
        var elements = new List<JsonElement>();
        foreach (var root in Parse(body))
        {
            if (config.Next?.Evaluate(root) is { ValueKind: JsonValueKind.String or JsonValueKind.Number } page)
                next = page.ToString();
            var data = config.Data.Evaluate(root) ?? throw new DataException("the response has no value at http.response.data.json.pointer");
            if (data.ValueKind == JsonValueKind.Array)
                elements.AddRange(data.EnumerateArray());
            else if (data.ValueKind != JsonValueKind.Null)
                elements.Add(data);
        }

        List<ExtractedRecord> defects = [];
        var kept = WithOffsets(elements, defects);
        if (kept.Count == 0 && defects.Count > 0 && !config.ToleratesErrors)
            throw new DataException(defects[0].Defect!);
        if (config.Mode == OffsetMode.Increasing)
        {
            var selection = select([.. kept.Select((pair, index) => new IncreasingOffsets.Candidate(index, pair.Offset!, pair.Json))]);

            // Such values are placeholders in a working API, so they fail the task only on request.
            if (selection.Invalid.Count > 0 && config.Values.IsGiven("behavior.on.error") && !config.IgnoresErrors && !config.ToleratesErrors)
                throw new DataException(OtherKind);
            defects.AddRange(selection.Invalid.Select(record => DefectOf(kept[record.Index].Json, $"A record of the response is invalid: {OtherKind}")));
            kept = selection.Fresh.ConvertAll(record => kept[record.Index]);
        }

        lock (_gate)
        {
            if (config.Value == "STRUCT")
                foreach (var (json, _) in kept)
                    _structs.Infer(json, out _);
            return [.. defects, .. kept.Select(pair => Take(pair.Json, pair.Offset))];
        }
    }

    private List<(JsonElement Json, object? Offset)> WithOffsets(List<JsonElement> elements, List<ExtractedRecord> defects)
    {
        List<(JsonElement Json, object? Offset)> valid = [];
        foreach (var (index, element) in elements.Index())
        {
            try
            {
                valid.Add((element, OffsetOf(element)));
            }
            catch (DataException error) when (config.ToleratesErrors || config.ContinuesAfterInvalidResponse)
            {
                defects.Add(DefectOf(element, $"Record {index + 1} of the response is invalid: {error.Message}"));
            }
        }

        return valid;
    }

    private static ExtractedRecord DefectOf(JsonElement json, string reason) =>
        new(Schema.String, json.GetRawText(), null, json.GetRawText()) { Defect = reason };

    private ExtractedRecord Take(JsonElement json, object? offset) =>
        config.Value switch
        {
            "TEXT" => new ExtractedRecord(Schema.String, json.GetRawText(), offset, JsonOf(json)),
            "MAP" => new ExtractedRecord(null, ToPlainValue(json), offset, JsonOf(json)),
            _ => TakeStruct(json, offset),
        };

    private ExtractedRecord TakeStruct(JsonElement json, object? offset)
    {
        var (schema, value) = _structs.Read(json, out _);
        return new ExtractedRecord(schema, value, offset, JsonOf(json));
    }

    private object? ToPlainValue(JsonElement json) => _maps.ToConnectData("", ConnectHeaders.Empty, JsonMarshal.GetRawUtf8Value(json).ToArray()).Value;

    private string JsonOf(JsonElement json) => config.Mode is OffsetMode.Chaining or OffsetMode.CursorPagination ? json.GetRawText() : "";

    private object? OffsetOf(JsonElement json)
    {
        if (config.Mode is not (OffsetMode.Increasing or OffsetMode.Chaining))
            return null;
        if (config.Ids.Any(id => id.Evaluate(json) is null or { ValueKind: JsonValueKind.Null }))
            throw new DataException($"a record has no value at one of {HttpSourceConfig.IdPointersKey}");
        return RecordOffset.ValueOf(config.Offset.Evaluate(json) ?? throw new DataException("a record has no value at http.offset.json.pointer"));
    }

    // Text truncated in the middle of an emoji contains an unpaired surrogate, which is invalid.
    private static byte[] WithWholePairs(ReadOnlyMemory<byte> json) =>
        Encoding.UTF8.GetBytes(Escape().Replace(Encoding.UTF8.GetString(json.Span), escape => escape.Groups["half"].Success ? @"\uFFFD" : escape.Value));

    [GeneratedRegex(@"\\(u[dD][89abAB]..\\u[dD][c-fC-F]..|(?<half>u[dD][89a-fA-F]..)|.)", RegexOptions.CultureInvariant)]
    private static partial Regex Escape();

    // Consecutive values are JSON Lines. An empty body has no new records.
    private static List<JsonElement> Parse(ReadOnlyMemory<byte> body)
    {
        try
        {
            if (body.Span.IndexOf("\\ud"u8) >= 0 || body.Span.IndexOf("\\uD"u8) >= 0)
                body = WithWholePairs(body);
            var reader = new Utf8JsonReader(body.Span, new JsonReaderOptions { AllowMultipleValues = true });
            var roots = new List<JsonElement>();
            while (reader.Read())
                roots.Add(JsonElement.ParseValue(ref reader));
            return roots;
        }
        catch (JsonException error)
        {
            // The parser's message can quote the rest of the response, which does not belong in a status.
            throw new DataException($"the response is not JSON at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}", error);
        }
    }
}

/// <summary>A record extracted from a response.</summary>
/// <param name="Schema">Its schema; null for none.</param>
/// <param name="Value">Its value.</param>
/// <param name="Offset">The value of its offset field; null if not needed.</param>
/// <param name="Json">Its raw JSON, used to detect duplicates; empty if not needed.</param>
internal readonly record struct ExtractedRecord(Schema? Schema, object? Value, object? Offset, string Json)
{
    /// <summary>The reason why the record is invalid, or null.</summary>
    public string? Defect { get; init; }
}
