using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>A Connect schema, with the facts from the JSON schema that are needed to read its values.</summary>
/// <param name="Schema">The Connect schema.</param>
/// <param name="Parts">The shapes of the fields, the union branches, the items, or a map's key and value.</param>
internal sealed record JsonShape(Schema Schema, IReadOnlyList<JsonShape> Parts)
{
    /// <summary>A value that Connect's types cannot describe, such as a free-form object. It is read as its JSON text.</summary>
    public static JsonShape Untyped { get; } = new(Schema.OptionalString, []) { IsUntyped = true };

    public bool IsUntyped { get; private init; }

    public bool IsUnion { get; init; }

    /// <summary>Whether the enclosing object lists this property as required.</summary>
    public bool IsRequired { get; init; }

    /// <summary>The values of <c>enum</c> or <c>const</c>, which distinguish the branches of a union.</summary>
    public IReadOnlyList<JsonElement> Constants { get; init; } = [];

    /// <summary>The subschema of a union's branch, whose constraints distinguish it from branches with the same properties.</summary>
    public JsonKeywords? Branch { get; init; }

    /// <summary>The value of a missing property. The Connect schema does not always have this default.</summary>
    public JsonElement? Default { get; init; }

    public JsonShape WithoutDefault() => Change(builder => builder.Default(null)) with { Default = null };

    /// <summary>Replaces the fields of a struct or the branches of a union.</summary>
    public JsonShape WithFields(List<(string Name, JsonShape Shape)> fields) =>
        this with
        {
            Schema = fields.Aggregate(SchemaBuilder.Like(Schema), (copy, field) => copy.Field(field.Name, field.Shape.Schema)).Build(),
            Parts = fields.ConvertAll(field => field.Shape),
        };

    /// <summary>Replaces an array's items or a map's values. The Connect schema loses its default, whose elements have the old type.</summary>
    public JsonShape WithElement(JsonShape element)
    {
        var builder = Schema.Type == SchemaType.Array ? SchemaBuilder.Array(element.Schema) : SchemaBuilder.Map(Parts[0].Schema, element.Schema);
        builder.SetName(Schema.Name).Documented(Schema.Doc).OfVersion(Schema.Version).Optional(Schema.IsOptional);
        foreach (var (name, value) in Schema.Parameters)
            builder.Parameter(name, value);
        return this with { Schema = builder.Build(), Parts = [.. Parts.SkipLast(1), element] };
    }

    public JsonShape Change(Func<SchemaBuilder, SchemaBuilder> change) => this with { Schema = change(SchemaBuilder.Copy(Schema)).Build() };

    public JsonShape OptionalIf(bool condition) => condition && !Schema.IsOptional ? Change(builder => builder.Optional()) : this;
}
