namespace Barnabas.SchemaRegistry;

/// <summary>A schema as stored in a registry, independent of any subject.</summary>
/// <param name="Text">The schema text. For Protobuf, it can also be a Base64 FileDescriptorProto, as sent by Confluent's clients.</param>
/// <param name="Type">The schema type.</param>
public sealed record SchemaDefinition(string Text, SchemaType Type)
{
    /// <summary>The schemas that this one imports.</summary>
    public IReadOnlyList<SchemaReference> References { get; init; } = [];

    /// <summary>Whether the schema has data rules, such as field encryption.</summary>
    internal bool HasRules { get; init; }
}

/// <summary>A reference to another schema.</summary>
/// <param name="Name">The reference name: the file for Protobuf, the type's full name for Avro, the URL for JSON Schema.</param>
/// <param name="Subject">The subject it is registered under.</param>
/// <param name="Version">The version under that subject.</param>
public sealed record SchemaReference(string Name, string Subject, int Version);

/// <summary>A schema version registered under a subject.</summary>
/// <param name="Subject">The subject.</param>
/// <param name="Version">The version under that subject, from 1.</param>
/// <param name="Id">The id that records carry.</param>
/// <param name="Schema">The schema.</param>
public sealed record RegisteredSchema(string Subject, int Version, int Id, SchemaDefinition Schema);

/// <summary>Whether a schema may become the next version of a subject.</summary>
/// <param name="IsCompatible">True when the subject's compatibility level allows it.</param>
/// <param name="Messages">The registry's reasons for the incompatibility.</param>
public sealed record SchemaCompatibility(bool IsCompatible, IReadOnlyList<string> Messages);
