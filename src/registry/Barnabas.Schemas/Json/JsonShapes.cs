using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Json;

/// <summary>One constraint of a schema, which is the unit that compatibility rules compare.</summary>
/// <param name="kind">A type name, a keyword such as <c>enum</c> or <c>oneOf</c>, <see cref="Any"/> or <see cref="Nothing"/>.</param>
/// <param name="schema">The schema that holds the keywords.</param>
/// <param name="branches">The operands of a combination. They are enumerated on first use, because they may refer back to this shape.</param>
internal sealed class JsonShape(string kind, JsonSchemaPart schema, IEnumerable<JsonShape> branches)
{
    public const string Any = "unconstrained";
    public const string Nothing = "forbidden";

    public string Kind => kind;

    public JsonSchemaPart Schema => schema;

    public IReadOnlyList<JsonShape> Branches => field ??= [.. branches];

    public bool IsUnion => kind is "anyOf" or "oneOf";

    public bool IsCombination => IsUnion || kind == "allOf";

    public override string ToString() =>
        SchemaJson.Abbreviate(IsCombination ? $"{kind}({string.Join(", ", Branches.Take(20).Select(branch => branch.Kind))})" : kind);
}

/// <summary>Converts subschemas to shapes. References are followed, a list of types is an anyOf, and several constraints are an allOf.</summary>
internal sealed class JsonShapes(JsonSchemaSet schemas, WorkBudget budget)
{
    private readonly Dictionary<JsonSchemaPart, JsonShape> _shapes = [];
    private readonly JsonShape _any = new(JsonShape.Any, schemas.Root, []);
    private TimeSpan _patternTime;

    /// <summary>Returns the shape of a subschema. An absent subschema accepts any value.</summary>
    public JsonShape Of(JsonSchemaPart? schema) => schema is null ? _any : Of(schema, 0);

    /// <summary>Returns the first schema in <c>patternProperties</c> that applies to a property, or null.</summary>
    public JsonSchemaPart? FindByPattern(JsonSchemaPart schema, string name) =>
        schema.MembersOf("patternProperties").FirstOrDefault(pattern => schemas.Patterns.IsMatch(pattern.Key, name, ref _patternTime)).Value;

    private JsonShape Of(JsonSchemaPart schema, int depth)
    {
        budget.Spend(1, depth);
        if (_shapes.TryGetValue(schema, out var known))
            return known;
        return _shapes[schema] = ListConstraints(schema, depth).ToList() switch
        {
            [] => new(schema.IsFalse ? JsonShape.Nothing : JsonShape.Any, schema, []),
            [var single] => single,
            var several => new("allOf", schema, several),
        };
    }

    private IEnumerable<JsonShape> ListConstraints(JsonSchemaPart schema, int depth)
    {
        if ((schema["$ref"] ?? schema["$dynamicRef"] ?? schema["$recursiveRef"])?.Text is { } reference)
            yield return Of(schemas.Find(reference, schema), depth + 1);
        if (schema.IsReferenceAlone)
            yield break;
        if (schema["type"] is { IsArray: true } types)
            yield return new("anyOf", schema, types.Names.Select(type => OfType(type, schema)));
        else
        {
            foreach (var type in schema["type"]?.Names ?? schema.Members.Keys.Select(ImpliedType).OfType<string>().Distinct())
                yield return OfType(type, schema);
        }
        foreach (var (keyword, value) in schema.Members)
        {
            if (keyword is "allOf" or "anyOf" or "oneOf")
                yield return new(keyword, schema, value.Items.Select(item => Of(item)));
            else if (keyword is "enum" or "const" or "not" or "if")
                yield return new(keyword, schema, []);
        }
    }

    private static JsonShape OfType(string type, JsonSchemaPart schema) =>
        type is "null" or "boolean" or "integer" or "number" or "string" or "array" or "object"
            ? new(type, schema, [])
            : throw new InvalidDataException($"the type '{SchemaJson.Abbreviate(type)}' is unknown");

    private static string? ImpliedType(string keyword) =>
        keyword switch
        {
            "properties" or "patternProperties" or "additionalProperties" or "required" or "minProperties" or "maxProperties" => "object",
            "propertyNames" or "dependencies" or "dependentRequired" or "dependentSchemas" => "object",
            "items" or "prefixItems" or "additionalItems" or "contains" or "minItems" or "maxItems" or "uniqueItems" => "array",
            "minimum" or "maximum" or "exclusiveMinimum" or "exclusiveMaximum" or "multipleOf" => "number",
            "minLength" or "maxLength" or "pattern" => "string",
            _ => null,
        };
}
