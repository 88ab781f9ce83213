using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Barnabas.Registry.State;

/// <summary>A schema's metadata and rules, as JSON with sorted keys. The registry stores and merges them; clients execute the rules.</summary>
internal readonly record struct DataContract(string? Metadata, string? RuleSet)
{
    public const string DefaultRuleKind = "TRANSFORM";
    public const string DefaultRuleMode = "WRITEREAD";

    private const string VersionProperty = "confluent:version";

    /// <summary>The version that the metadata specifies. The value 0 requests the next version, and is returned as null.</summary>
    public int? Version => int.TryParse(FindProperty(VersionProperty), CultureInfo.InvariantCulture, out var number) && number > 0 ? number : null;

    public int Size => (Metadata?.Length ?? 0) + (RuleSet?.Length ?? 0);

    private string? Tags => Metadata is null ? null : JsonElement.Parse(Metadata).Find("tags")?.GetRawText();

    public static DataContract Read(JsonElement json, string metadataField, string ruleSetField)
    {
        var metadata = json.Find(metadataField, JsonValueKind.Object);
        _ = metadata?.Find("properties", JsonValueKind.Object);
        return new(Canonicalize(metadata), Canonicalize(json.Find(ruleSetField, JsonValueKind.Object)));
    }

    public void Write(Utf8JsonWriter json, string metadataField, string ruleSetField)
    {
        json.WriteRaw(metadataField, Metadata);
        json.WriteRaw(ruleSetField, RuleSet);
    }

    public string? FindProperty(string name) => Metadata is null ? null : JsonElement.Parse(Metadata).Find("properties")?.Find(name)?.ToString();

    /// <summary>Updates the version property if the metadata has one. Null removes it.</summary>
    public DataContract WithVersion(int? number)
    {
        if (FindProperty(VersionProperty) is null)
            return this;
        var metadata = JsonNode.Parse(Metadata!)!;
        metadata["properties"]![VersionProperty] = number?.ToString(CultureInfo.InvariantCulture);
        return this with { Metadata = Canonicalize(JsonElement.Parse(metadata.ToJsonString())) is var text and not "{}" ? text : null };
    }

    /// <summary>Takes the metadata or the rules from another contract if this one omits them.</summary>
    public DataContract Or(DataContract fallback) => new(Metadata ?? fallback.Metadata, RuleSet ?? fallback.RuleSet);

    /// <summary>Adds another contract's properties, tags and rules, which replace those of the same name.</summary>
    public DataContract Merge(DataContract other) => new(Merge(Metadata, other.Metadata), Merge(RuleSet, other.RuleSet));

    /// <summary>Sets each rule's kind and mode if they are omitted. Some clients skip a rule without them.</summary>
    public DataContract WithRuleDefaults()
    {
        if (RuleSet is null)
            return this;
        var phases = JsonNode.Parse(RuleSet)!.AsObject();
        foreach (var rule in phases.Select(phase => phase.Value).OfType<JsonArray>().SelectMany(rules => rules.OfType<JsonObject>()))
        {
            rule["kind"] ??= DefaultRuleKind;
            rule["mode"] ??= DefaultRuleMode;
        }
        return this with { RuleSet = Canonicalize(JsonElement.Parse(phases.ToJsonString())) };
    }

    /// <summary>Adds or updates the version property.</summary>
    public DataContract AddVersion(int number) => Merge(new($$$"""{"properties":{"{{{VersionProperty}}}":"0"}}""", null)).WithVersion(number);

    /// <summary>Returns the form in which contracts are compared: without the version property, and independent of how a client spells the values.</summary>
    public DataContract ToComparable() => new(ContractNormalizer.Normalize(WithVersion(null).Metadata), ContractNormalizer.Normalize(RuleSet));

    /// <summary>Compares the rules, and the tags that select their fields. Both contracts must be in their comparable form.</summary>
    public bool HasSameRulesAndTags(DataContract other) => (RuleSet ?? "{}") == (other.RuleSet ?? "{}") && Tags == other.Tags;

    private static string? Merge(string? first, string? second)
    {
        if (first is null || second is null)
            return first ?? second;
        var merged = JsonNode.Parse(first)!;
        foreach (var (name, value) in JsonNode.Parse(second)!.AsObject())
        {
            merged[name] = (merged[name], value) switch
            {
                (JsonObject old, JsonObject added) => new JsonObject(
                    added.UnionBy(old, pair => pair.Key).Select(pair => KeyValuePair.Create(pair.Key, pair.Value?.DeepClone()))
                ),
                (JsonArray old, JsonArray added) => new JsonArray([
                    .. old.ExceptBy(added.Select(NameOf), NameOf).Concat(added).Select(item => item?.DeepClone()),
                ]),
                _ => value?.DeepClone(),
            };
        }
        return Canonicalize(JsonElement.Parse(merged.ToJsonString()));

        static string? NameOf(JsonNode? item) => (item is JsonObject rule ? rule["name"] : item)?.ToString();
    }

    private static string? Canonicalize(JsonElement? value) =>
        value is { } given ? Encoding.UTF8.GetString(JsonText.Write(json => WriteSorted(json, given))) : null;

    // Clients differ in whether they send null and empty fields. The JSON parser limits the depth.
    private static void WriteSorted(Utf8JsonWriter json, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                json.WriteStartObject();
                foreach (
                    var field in value.EnumerateObject().Where(HasValue).DistinctBy(field => field.Name).OrderBy(field => field.Name, StringComparer.Ordinal)
                )
                {
                    json.WritePropertyName(field.Name);
                    WriteSorted(json, field.Value);
                }
                json.WriteEndObject();
                break;
            case JsonValueKind.Array:
                json.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                    WriteSorted(json, item);
                json.WriteEndArray();
                break;
            default:
                value.WriteTo(json);
                break;
        }
    }

    private static bool HasValue(JsonProperty field) =>
        field.Value.ValueKind switch
        {
            JsonValueKind.Null => false,
            JsonValueKind.Array => field.Value.GetArrayLength() > 0,
            JsonValueKind.Object => field.Value.EnumerateObject().Any(HasValue),
            _ => true,
        };
}
