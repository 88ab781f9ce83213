using System.Text;
using System.Text.Json;
using Barnabas.SchemaRegistry;
using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Json;

/// <summary>A JSON Schema. A <c>$ref</c> resolves only within the schema and its registered references.</summary>
internal sealed class JsonSchema : ParsedSchema
{
    private JsonSchema(JsonSchemaSet schemas) => Schemas = schemas;

    public JsonSchemaSet Schemas { get; }

    public override SchemaType Type => SchemaType.Json;

    public override string CanonicalText => field ??= Print(sortKeys: false);

    public override string NormalizedText => field ??= Print(sortKeys: true);

    public override string? RecordName => Schemas.Root["title"]?.Text;

    /// <inheritdoc cref="SchemaParser.Parse"/>
    public static JsonSchema Parse(string text, IReadOnlyList<ResolvedReference> references, bool validate)
    {
        try
        {
            var documents = references.Select(reference => (reference.Name, SchemaJson.ParseSchema(reference.Text, JsonCommentHandling.Disallow)));
            var schemas = new JsonSchemaSet(SchemaJson.ParseSchema(text, JsonCommentHandling.Disallow), documents);
            if (validate)
                JsonSchemaSyntax.Validate(schemas);
            return new(schemas);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidSchemaException($"Invalid JSON Schema: {e.Message}.", e);
        }
    }

    public override IReadOnlyList<Incompatibility> CheckCanRead(ParsedSchema writer, bool lenient)
    {
        try
        {
            return JsonCompatibility.Check(Schemas, ((JsonSchema)writer).Schemas, lenient);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidSchemaException($"Cannot compare the JSON Schemas: {e.Message}.", e);
        }
    }

    /// <exception cref="InvalidDataException">The JSON does not match the schema, or the schema cannot be evaluated.</exception>
    public void Validate(ReadOnlySpan<byte> json) => new JsonValidator(Schemas).Require(SchemaJson.ParseData(json));

    /// <summary>Whether a value matches a subschema.</summary>
    /// <exception cref="InvalidDataException">The schema cannot be evaluated.</exception>
    public bool Matches(JsonSchemaPart part, JsonElement value) => JsonEvaluation.Run(Schemas, part, value) is null;

    /// <summary>Returns the payload on one line. As in Confluent's deserializer, it is not validated against the schema.</summary>
    public override string DecodeToJson(ReadOnlyMemory<byte> payload, JsonStyle style) =>
        payload.Length <= SchemaLimits.MaxDecodedBytes
            ? SchemaJson.Print(SchemaJson.ParseData(payload.Span).WriteTo)
            : throw new InvalidDataException($"The JSON data is larger than {SchemaLimits.MaxDecodedBytes >> 20} MiB.");

    public override byte[] EncodeFromJson(string json, JsonStyle style, string? messageName)
    {
        var data = SchemaJson.ParseData(Encoding.UTF8.GetBytes(json));
        new JsonValidator(Schemas).Require(data);
        return Encoding.UTF8.GetBytes(SchemaJson.Print(data.WriteTo));
    }

    private string Print(bool sortKeys) => SchemaJson.Print(writer => SchemaJson.Write(writer, Schemas.Root.Schema, sortKeys, number => number.GetRawText()));
}
