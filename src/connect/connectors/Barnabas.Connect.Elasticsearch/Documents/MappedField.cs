using System.Text.Json.Nodes;

namespace Barnabas.Connect.Elasticsearch.Documents;

/// <summary>A field of an index's mapping, or its root, as far as it affects numbers.</summary>
internal sealed class MappedField
{
    /// <summary>The key in a field's <c>meta</c> that marks a type as the sink's choice.</summary>
    public const string InferredKey = "inferred_by";

    private readonly Dictionary<string, MappedField> _fields = new(StringComparer.Ordinal);

    private MappedField(string path, bool mapsByValue) => (Path, MapsByValue) = (path, mapsByValue);

    /// <summary>The dotted name; empty for the root.</summary>
    public string Path { get; }

    /// <summary>The type; empty for a plain object.</summary>
    public string Type { get; private set; } = "";

    /// <summary>Whether the server would take the type of a new number in this object from its first value.</summary>
    public bool MapsByValue { get; private set; }

    public bool IsInferred { get; private set; }

    public static MappedField Of(JsonObject mapping)
    {
        var hasRules = (mapping["dynamic_templates"] as JsonArray ?? [])
            .SelectMany(entry => entry as JsonObject ?? [])
            .Any(template => $"{template.Value?["match_mapping_type"]}" != "string");
        var root = new MappedField("", !hasRules);
        root.Read(mapping);
        return root;
    }

    public MappedField? Find(ReadOnlySpan<char> name) => _fields.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var field) ? field : null;

    public string PathOf(ReadOnlySpan<char> name) => Path.Length == 0 ? name.ToString() : $"{Path}.{name}";

    private void Read(JsonNode mapping)
    {
        (Type, IsInferred) = ($"{mapping["type"]}", mapping["meta"]?[InferredKey] is not null);
        MapsByValue &= Mappings.IsDynamicObject(mapping);
        foreach (var (name, field) in mapping["properties"] as JsonObject ?? [])
            name.Split('.').Aggregate(this, (parent, part) => parent.Find(part) ?? parent.Add(part)).Read(field!);
    }

    private MappedField Add(string name) => _fields[name] = new(PathOf(name), MapsByValue);
}
