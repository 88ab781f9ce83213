using Barnabas.SchemaRegistry;
using Barnabas.Schemas.Avro;
using Barnabas.Schemas.Json;
using Barnabas.Schemas.Protobuf;

namespace Barnabas.Schemas;

/// <summary>Parses schemas of all types, without I/O.</summary>
internal static class SchemaParser
{
    /// <param name="type">The schema type.</param>
    /// <param name="text">The schema text.</param>
    /// <param name="references">The transitive references, dependencies first.</param>
    /// <param name="validate">Whether to apply the checks for new schemas. False for stored schemas, which another registry may have accepted.</param>
    /// <exception cref="InvalidSchemaException">The schema is malformed or exceeds a limit.</exception>
    public static ParsedSchema Parse(SchemaType type, string text, IReadOnlyList<ResolvedReference> references, bool validate)
    {
        if (text.Length > SchemaLimits.MaxTextLength)
            throw new InvalidSchemaException($"The schema is longer than {SchemaLimits.MaxTextLength} characters.");
        CheckReferenceLimits(references.Count, text.Length + references.Sum(reference => (long)reference.Text.Length));
        return type switch
        {
            SchemaType.Avro => AvroSchema.Parse(text, references, validate),
            SchemaType.Json => JsonSchema.Parse(text, references, validate),
            SchemaType.Protobuf => ProtobufSchema.Parse(text, references, validate),
            _ => throw new InvalidSchemaException($"Unsupported schema type {type}."),
        };
    }

    /// <exception cref="InvalidSchemaException">The references are too many or too long.</exception>
    public static void CheckReferenceLimits(int count, long totalLength)
    {
        if (count > SchemaLimits.MaxReferences)
            throw new InvalidSchemaException($"The schema refers to more than {SchemaLimits.MaxReferences} other schemas.");
        if (totalLength > SchemaLimits.MaxTotalLength)
            throw new InvalidSchemaException($"The schema and its references are longer than {SchemaLimits.MaxTotalLength} characters.");
    }
}
