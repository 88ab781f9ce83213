using System.Text.Json;
using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>The keywords that apply to one value: those of its subschemas, followed by those that <c>$ref</c> and <c>allOf</c> add.</summary>
internal sealed class JsonKeywords
{
    private readonly List<JsonSchemaPart> _parts = [];
    private readonly HashSet<JsonSchemaPart> _known = [];
    private readonly JsonSchemaSet _schemas;
    private readonly MappingBudget _budget;
    private readonly JsonKeywords? _parent;
    private readonly int _depth;

    public JsonKeywords(JsonSchemaSet schemas)
        : this(schemas, new(), null, [schemas.Root]) { }

    private JsonKeywords(JsonSchemaSet schemas, MappingBudget budget, JsonKeywords? parent, IEnumerable<JsonSchemaPart> parts)
    {
        (_schemas, _budget, _parent, _depth) = (schemas, budget, parent, parent is null ? 0 : parent._depth + 1);
        foreach (var part in parts)
            Add(part, _depth, isBase: false);
    }

    /// <summary>Whether the subschema contains itself.</summary>
    public bool IsRecursive { get; private set; }

    /// <summary>Whether a value can match more than one of the branches.</summary>
    public bool HasOverlappingBranches => Find("anyOf").Any() || Find("oneOf").Skip(1).Any();

    /// <summary>The first value of a keyword, or an undefined element.</summary>
    public JsonElement this[string keyword] => Find(keyword).Select(part => Counted(part.Schema)).FirstOrDefault();

    public JsonValueKind KindOf(string keyword) => Find(keyword).FirstOrDefault()?.Schema.ValueKind ?? JsonValueKind.Undefined;

    /// <summary>The elements of a keyword whose value is an array. Any other value is one element.</summary>
    public IEnumerable<JsonElement> ValuesOf(string keyword) => Find(keyword).SelectMany(part => Elements(Counted(part.Schema)));

    /// <summary>Whether a value is valid for the first subschema.</summary>
    public bool Accepts(JsonElement value) => JsonEvaluation.Run(_schemas, _parts[0], value) is null;

    public JsonKeywords Subschema(string keyword) => Nested(Find(keyword));

    public IEnumerable<JsonKeywords> Branches() => Find("oneOf").Concat(Find("anyOf")).SelectMany(part => part.Items).Select(branch => Nested([branch]));

    /// <summary>The properties, each with the keywords of all its declarations.</summary>
    public IEnumerable<(string Name, JsonKeywords Keywords)> Properties() =>
        from part in Find("properties")
        from property in part.Members
        group property.Value by property.Key into declarations
        select (Counted(declarations.Key), Nested(declarations));

    /// <summary>The subschemas that apply if a condition holds or a property is present.</summary>
    public IEnumerable<JsonKeywords> Conditionals()
    {
        var dependent = Find("dependentSchemas").Concat(Find("dependencies")).SelectMany(part => part.Members).Select(member => member.Value);
        return Find("then").Concat(Find("else")).Concat(dependent).Select(part => Nested([part]));
    }

    /// <summary>These keywords, followed by their branches and conditional subschemas at any depth.</summary>
    public IEnumerable<JsonKeywords> Expand() =>
        Branches().Concat(Conditionals()).SelectMany(branch => branch.IsRecursive ? [branch] : branch.Expand()).Prepend(this);

    /// <summary>The subschemas of an array's items or a map's values.</summary>
    public static List<JsonKeywords> ElementsOf(IEnumerable<JsonKeywords> containers, bool isArray)
    {
        var keyword = isArray ? "items" : "additionalProperties";
        return [.. containers.Where(container => container.KindOf(keyword) == JsonValueKind.Object).Select(container => container.Subschema(keyword))];
    }

    /// <summary>The declarations of each property in several subschemas.</summary>
    public static ILookup<string, JsonKeywords> PropertiesOf(IEnumerable<JsonKeywords> objects) =>
        objects.SelectMany(keywords => keywords.Properties()).ToLookup(property => property.Name, property => property.Keywords);

    private static JsonElement[] Elements(JsonElement json) => json.ValueKind == JsonValueKind.Array ? [.. json.EnumerateArray()] : [json];

    private JsonElement Counted(JsonElement json)
    {
        _budget.AddJson(json);
        return json;
    }

    private string Counted(string name)
    {
        _budget.AddBytes(name.Length);
        return name;
    }

    private IEnumerable<JsonSchemaPart> Find(string keyword) => _parts.Select(part => part[keyword]).OfType<JsonSchemaPart>();

    private JsonKeywords Nested(IEnumerable<JsonSchemaPart> parts) => new(_schemas, _budget, this, parts);

    private bool IsWithin(JsonSchemaPart part) => _parent is not null && (_parent._known.Contains(part) || _parent.IsWithin(part));

    private void Add(JsonSchemaPart part, int depth, bool isBase)
    {
        _budget.AddType(depth);
        if (!_known.Add(part))
            return;
        // A type and its fields may extend the same base. A real cycle also repeats the subschema that has the allOf.
        IsRecursive |= !isBase && IsWithin(part);
        _parts.Add(part);
        if (part["$ref"]?.Text is { } reference)
            Add(_schemas.Find(reference, part), depth + 1, isBase);
        foreach (var schema in part["allOf"]?.Items ?? [])
            Add(schema, depth + 1, isBase: true);
    }
}
