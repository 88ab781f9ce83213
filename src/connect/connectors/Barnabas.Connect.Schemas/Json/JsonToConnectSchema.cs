using System.Text.Json;
using Barnabas.Connect.Data;
using Barnabas.SchemaRegistry.Formats;
using static Barnabas.Connect.Schemas.Json.ConnectToJsonSchema;
using static Barnabas.Connect.Schemas.Json.JsonAlternatives;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>Translates a JSON schema to a Connect schema.</summary>
internal sealed class JsonToConnectSchema(JsonMappingOptions options)
{
    private readonly JsonValueReader _defaults = new(options with { ReplacesNull = false, IgnoresUndeclared = true, AllowsRounding = true });

    /// <exception cref="DataException">The schema exceeds a limit.</exception>
    public static JsonShape Translate(JsonSchemaSet schemas, int? version, JsonMappingOptions options) =>
        new JsonToConnectSchema(options).Translate(new JsonKeywords(schemas)).Change(builder => builder.OfVersion(builder.Version ?? version));

    private static List<JsonElement> ConstantsOf(JsonKeywords keywords) =>
        keywords["const"] is { ValueKind: not JsonValueKind.Undefined } constant ? [constant] : [.. keywords.ValuesOf("enum")];

    private static List<string?> TypesOf(JsonKeywords keywords)
    {
        var types =
            keywords.KindOf("type") != JsonValueKind.Undefined ? keywords.ValuesOf("type").Select(type => type.AsText())
            : keywords.KindOf("properties") == JsonValueKind.Object ? ["object"]
            : keywords.KindOf("items") == JsonValueKind.Object ? ["array"]
            : ConstantsOf(keywords).Select(TypeOf);
        return [.. types.Distinct()];
    }

    private static string? TypeOf(JsonElement constant) =>
        constant.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False => "boolean",
            JsonValueKind.Number when constant.TryGetInt64(out _) => "integer",
            var kind => kind.ToString().ToLowerInvariant(),
        };

    private static JsonShape Scalar(JsonKeywords keywords, SchemaType type)
    {
        if (SchemaTypes.TryParse(keywords["connect.type"].AsText() ?? "", out var annotated) && SchemaTypes.IsPrimitive(annotated))
            type = annotated;
        var (builder, constants) = (SchemaBuilder.OfType(type), ConstantsOf(keywords));
        if (type == SchemaType.String && keywords.KindOf("enum") == JsonValueKind.Array)
        {
            builder.Parameter(EnumParameter, "");
            foreach (var symbol in constants.Select(constant => constant.AsText()))
                builder.SetParameter($"{EnumParameter}.{symbol}", symbol);
        }

        return new(builder.Build(), []) { Constants = constants };
    }

    private static JsonShape Map(JsonShape key, JsonShape value) => new(SchemaBuilder.Map(key.Schema, value.Schema).Build(), [key, value]);

    private JsonShape Translate(JsonKeywords keywords)
    {
        if (keywords.IsRecursive)
            return JsonShape.Untyped;
        var types = TypesOf(keywords);
        var isNullable = types.Remove("null");
        List<JsonShape> shapes = [];
        // Next to properties or a scalar type, the branches of oneOf and anyOf only add constraints.
        if (types is [] or ["object"] && keywords.KindOf("properties") != JsonValueKind.Object)
        {
            foreach (var branch in keywords.Branches().OrderBy(branch => branch["connect.index"].AsInt() ?? int.MaxValue))
            {
                if (TypesOf(branch) is ["null"])
                    isNullable = true;
                else
                    shapes.Add(Translate(branch) with { Branch = branch });
            }
        }

        var shape =
            shapes.Count == 0
                ? AddConditional(Union(types.ConvertAll(type => OfType(keywords, type))), keywords.Branches().Concat(keywords.Conditionals()))
                : AddConditional(keywords.HasOverlappingBranches ? Merge(shapes) : Union(shapes), keywords.Conditionals());
        shape = shape.OptionalIf(isNullable);
        return WithDefault(shape.IsUntyped || shape.IsUnion ? shape : Annotate(shape, keywords), keywords["default"]);
    }

    // Adds the properties that conditional subschemas declare, at any depth.
    private JsonShape AddConditional(JsonShape shape, IEnumerable<JsonKeywords> conditionals)
    {
        var schema = shape.Schema;
        if (SchemaTypes.IsPrimitive(schema.Type) || conditionals.ToList() is not { Count: > 0 } subschemas)
            return shape;
        if (shape.IsUnion)
            return shape.WithFields([.. schema.Fields.Select(field => (field.Name, AddConditional(shape.Parts[field.Index], subschemas)))]);
        var expanded = subschemas.SelectMany(subschema => subschema.Expand());
        if (schema.Type != SchemaType.Struct)
        {
            var element = AddConditional(shape.Parts[^1], JsonKeywords.ElementsOf(expanded, schema.Type == SchemaType.Array));
            return WithDefault(shape.WithElement(element), schema.DefaultValue is null ? null : shape.Default);
        }

        var properties = JsonKeywords.PropertiesOf(expanded);
        var known = schema.Fields.Select(field => (field.Name, AddConditional(shape.Parts[field.Index], properties[field.Name])));
        var added = properties.ExceptBy(schema.Fields.Select(field => field.Name), property => property.Key);
        return shape.WithFields([.. known, .. added.Select(property => (property.Key, ConditionalField(property.Select(Translate))))]);
    }

    private JsonShape OfType(JsonKeywords keywords, string? type) =>
        type switch
        {
            "boolean" => Scalar(keywords, SchemaType.Boolean),
            "integer" => Scalar(keywords, SchemaType.Int64),
            "number" => Scalar(keywords, SchemaType.Float64),
            "string" => Scalar(keywords, SchemaType.String),
            "array" when keywords.KindOf("prefixItems") == JsonValueKind.Undefined => Array(keywords),
            "object" => Object(keywords),
            _ => JsonShape.Untyped,
        };

    private JsonShape Array(JsonKeywords keywords)
    {
        var items = keywords.Subschema("items");
        if (
            keywords["connect.type"].AsText() == "map"
            && items.Properties().OrderBy(entry => entry.Name, StringComparer.Ordinal).ToList() is [("key", var key), ("value", var value)]
        )
            return Map(Translate(key), Translate(value));
        var item = Translate(items);
        return new(SchemaBuilder.Array(item.Schema).Build(), [item]);
    }

    private JsonShape Object(JsonKeywords keywords)
    {
        var properties = keywords.Properties().OrderBy(property => property.Keywords["connect.index"].AsInt() ?? int.MaxValue).ToList();
        if (properties.Count == 0)
        {
            return keywords.KindOf("additionalProperties") switch
            {
                _ when keywords.KindOf("patternProperties") == JsonValueKind.Object => JsonShape.Untyped,
                JsonValueKind.Object => Map(new(Schema.String, []), Translate(keywords.Subschema("additionalProperties"))),
                JsonValueKind.False => new(SchemaBuilder.Struct().Build(), []),
                _ => JsonShape.Untyped,
            };
        }

        var required = keywords.ValuesOf("required").Select(name => name.AsText()).ToHashSet();
        var (record, parts) = (SchemaBuilder.Struct(), new List<JsonShape>());
        foreach (var (name, property) in properties)
        {
            var isRequired = required.Contains(name);
            var shape = Translate(property).OptionalIf(options.IsOptionalUnlessRequired && !isRequired) with { IsRequired = isRequired };
            parts.Add(shape);
            record.Field(name, shape.Schema);
        }

        return new(record.Build(), parts);
    }

    private static JsonShape Annotate(JsonShape shape, JsonKeywords keywords) =>
        shape.Change(builder =>
            builder
                .SetName(builder.Name ?? keywords["title"].AsText())
                .Documented(keywords["description"].AsText() ?? builder.Doc)
                .OfVersion(keywords["connect.version"].AsInt() ?? builder.Version)
                .SetParameters(keywords["connect.parameters"])
        );

    private JsonShape WithDefault(JsonShape shape, JsonElement? declared)
    {
        if (declared is not { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } json)
            return shape;
        try
        {
            var value = _defaults.Read(shape, json);
            return (value is Struct || shape.IsUntyped ? shape : shape.Change(builder => builder.Default(value))) with { Default = json };
        }
        catch (DataException)
        {
            // JSON Schema does not require a default to be valid.
            return shape;
        }
    }
}
