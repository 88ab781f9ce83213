using Barnabas.Connect.Data;
using static Barnabas.Connect.Schemas.Json.ConnectToJsonSchema;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>Combines the alternative shapes of one value.</summary>
internal static class JsonAlternatives
{
    /// <summary>Combines shapes of which a value matches exactly one.</summary>
    public static JsonShape Union(List<JsonShape> branches)
    {
        if (branches.Count < 2 || branches.Exists(branch => branch.IsUntyped))
            return branches is [var only] ? only : JsonShape.Untyped;
        var union = SchemaBuilder.Struct().Named(OneOfName).Optional(branches.Exists(branch => branch.Schema.IsOptional));
        var parts = branches.ConvertAll(branch => branch.WithoutDefault().OptionalIf(true));
        foreach (var (index, part) in parts.Index())
            union.Field($"{OneOfName}.field.{index}", part.Schema);
        return new(union.Build(), parts) { IsUnion = true };
    }

    /// <summary>Combines shapes of which a value can match several. Objects become one struct, because a union retains only one branch's fields.</summary>
    public static JsonShape Merge(List<JsonShape> shapes)
    {
        if (shapes.Count < 2 || shapes.Exists(shape => shape.IsUntyped))
            return Union(shapes);
        var kinds = shapes.SelectMany(Flatten).GroupBy(shape => KindOf(shape.Schema));
        return Union([.. kinds.Select(kind => MergeSameKind([.. kind]))]).OptionalIf(shapes.Exists(shape => shape.Schema.IsOptional));
    }

    /// <summary>Combines the declarations of a property that apply to only some records. Their defaults and constraints do not hold for the others.</summary>
    public static JsonShape ConditionalField(IEnumerable<JsonShape> declarations) =>
        Merge([.. declarations]).WithoutDefault().OptionalIf(true) with
        {
            IsRequired = false,
            Constants = [],
        };

    private static IEnumerable<JsonShape> Flatten(JsonShape shape) => shape.IsUnion ? shape.Parts.SelectMany(Flatten) : [shape];

    private static (SchemaType Type, Schema? Detail) KindOf(Schema schema) => (schema.Type, LogicalTypes.IsLogical(schema) ? schema : schema.KeySchema);

    private static JsonShape MergeSameKind(List<JsonShape> shapes)
    {
        var first = shapes[0];
        if (shapes.Count == 1)
            return first;
        if (first.Schema.Type is SchemaType.Array or SchemaType.Map)
            return first.WithoutDefault().WithElement(Merge(shapes.ConvertAll(shape => shape.Parts[^1])));
        if (first.Schema.Type != SchemaType.Struct)
        {
            return new(shapes.TrueForAll(shape => shape.Schema.Equals(first.Schema)) ? first.Schema : SchemaBuilder.OfType(first.Schema.Type).Build(), [])
            {
                Constants = shapes.Exists(shape => shape.Constants.Count == 0) ? [] : [.. shapes.SelectMany(shape => shape.Constants)],
            };
        }

        var fields =
            from shape in shapes
            from field in shape.Schema.Fields
            group shape.Parts[field.Index] by field.Name into declarations
            select (declarations.Key, ConditionalField(declarations));
        return new JsonShape(SchemaBuilder.Struct().Build(), []).WithFields([.. fields]);
    }
}
