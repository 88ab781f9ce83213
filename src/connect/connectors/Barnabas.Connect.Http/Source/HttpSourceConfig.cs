using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Http.Requests;
using Json.Pointer;

namespace Barnabas.Connect.Http.Source;

/// <summary>The HTTP source's configuration. Immutable.</summary>
internal sealed class HttpSourceConfig
{
    public const string UrlKey = "url";
    public const string EntitiesKey = "entity.names";
    public const string OffsetModeKey = "http.offset.mode";
    public const string OffsetPointerKey = "http.offset.json.pointer";
    public const string IdPointersKey = "http.id.json.pointers";
    public const string NextPointerKey = "http.next.page.json.pointer";
    public const string EncodingKey = "http.response.encoding";

    public static readonly ConfigDef Definition = new ConfigDef()
        .DefineTable(typeof(HttpSourceConfig).Assembly, "source.txt")
        .WithValidator(UrlKey, UrlTemplate.Validator)
        .WithValidator("topic.name.pattern", new TopicValidator(pattern => new UrlTemplate(pattern).Fill("a", "", isUrl: false)))
        .WithValidator(EntitiesKey, EntityNames.Validator)
        .WithValidator("http.response.data.json.pointer", new PointerValidator())
        .WithValidator(OffsetPointerKey, new PointerValidator())
        .WithValidator(IdPointersKey, new PointerValidator())
        .WithValidator(NextPointerKey, new PointerValidator())
        .Embed(RequestKeys.Define(maxRetries: "5"));

    /// <exception cref="ConfigException">A value is not valid.</exception>
    public HttpSourceConfig(IReadOnlyDictionary<string, string> configs)
    {
        Values = Definition.Parse(configs);
        Url = new UrlTemplate(Values.GetString(UrlKey));
        Entities = EntityNames.Expand(Values.GetList(EntitiesKey));
        Mode = ModeOf(Values.GetString(OffsetModeKey));
        Data = JsonPointer.Parse(Values.GetString("http.response.data.json.pointer"));
        Offset = JsonPointer.Parse(Values.FindString(OffsetPointerKey) ?? "");
        Ids = [.. Values.GetList(IdPointersKey).Select(id => JsonPointer.Parse(id))];
        Next = Values.FindString(NextPointerKey) is { Length: > 0 } next ? JsonPointer.Parse(next) : null;
        SendsOffset = new[] { UrlKey, "http.request.parameters", "http.request.body" }.Any(key => new UrlTemplate(Values.GetString(key)).HasOffset);
        Headers = HeaderLines.Parse("http.request.headers", Values.GetString("http.request.headers"), Values.GetString("http.request.headers.separator"));
        var contentType = Headers.FirstOrDefault(header => header.Name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase)).Value;
        Body = new BodyTemplate(Values.GetString("http.request.body"), contentType ?? "application/json");
        Value = Values.GetString("http.response.value").ToUpperInvariant();
        Charset = Values.FindString(EncodingKey);
        if (Charset is not null)
            StrictText.Parse(EncodingKey, Charset);
    }

    public ConfigValues Values { get; }

    /// <summary>The character set of responses, or null for the one that each declares.</summary>
    public string? Charset { get; }

    public UrlTemplate Url { get; }

    public BodyTemplate Body { get; }

    /// <summary>The entities; empty if the URL has no entity placeholder.</summary>
    public IReadOnlyList<string> Entities { get; }

    public OffsetMode Mode { get; }

    public JsonPointer Data { get; }

    public JsonPointer Offset { get; }

    /// <summary>The pointers to the fields that distinguish records with the same offset value.</summary>
    public IReadOnlyList<JsonPointer> Ids { get; }

    /// <summary>The pointer to the next page in a response; null to use the Link header.</summary>
    public JsonPointer? Next { get; }

    /// <summary>Whether requests contain an offset placeholder.</summary>
    public bool SendsOffset { get; }

    public IReadOnlyList<(string Name, string Value)> Headers { get; }

    /// <summary>STRUCT, MAP or TEXT.</summary>
    public string Value { get; }

    public bool IgnoresErrors => Values.GetString("behavior.on.error").Equals("IGNORE", StringComparison.OrdinalIgnoreCase);

    public bool ToleratesErrors => "all".Equals(Values.Originals.GetValueOrDefault("errors.tolerance")?.Trim(), StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the task survives an invalid response. A failed task would lose the readings of its other entities.</summary>
    public bool ContinuesAfterInvalidResponse => Values.IsGiven("behavior.on.error") ? IgnoresErrors : ToleratesErrors || Entities.Count > 0;

    public static OffsetMode ModeOf(string name) =>
        name.Trim().ToUpperInvariant() switch
        {
            "ETAG" => OffsetMode.ETag,
            "INCREASING" => OffsetMode.Increasing,
            "CHAINING" => OffsetMode.Chaining,
            "SIMPLE_INCREMENTING" => OffsetMode.SimpleIncrementing,
            "CURSOR_PAGINATION" => OffsetMode.CursorPagination,
            _ => OffsetMode.None,
        };
}
