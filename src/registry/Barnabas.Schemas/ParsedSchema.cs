using Barnabas.SchemaRegistry;

namespace Barnabas.Schemas;

/// <summary>A valid schema whose references are resolved. Immutable and thread-safe.</summary>
internal abstract class ParsedSchema
{
    public abstract SchemaType Type { get; }

    /// <summary>The text that a registry stores and returns.</summary>
    public abstract string CanonicalText { get; }

    /// <summary>The text for <c>normalize=true</c>. It is the same for all spellings of a schema.</summary>
    public abstract string NormalizedText { get; }

    /// <summary>The name for the record name strategies, or null if the schema has none.</summary>
    public abstract string? RecordName { get; }

    /// <summary>Returns the text for the REST API's <c>format</c> parameter. An unknown format gives the canonical text.</summary>
    public virtual string Format(string format) => CanonicalText;

    /// <summary>Lists the reasons why this schema cannot read data that was written with a schema of the same type.</summary>
    /// <param name="writer">The writer's schema.</param>
    /// <param name="lenient">Whether <c>compatibilityPolicy</c> is LENIENT, which affects JSON Schema's properties and Avro's logical types.</param>
    /// <exception cref="InvalidSchemaException">The comparison exceeds a limit.</exception>
    public abstract IReadOnlyList<Incompatibility> CheckCanRead(ParsedSchema writer, bool lenient);

    /// <summary>Converts the bytes after a record's schema ID, including Protobuf's message indexes, to JSON.</summary>
    /// <exception cref="InvalidDataException">The payload does not match the schema, or exceeds a limit.</exception>
    public abstract string DecodeToJson(ReadOnlyMemory<byte> payload, JsonStyle style);

    /// <summary>Converts JSON to the bytes after a record's schema ID. For Protobuf, a null message name selects the first message.</summary>
    /// <exception cref="InvalidDataException">The JSON does not match the schema. The message names the field.</exception>
    public abstract byte[] EncodeFromJson(string json, JsonStyle style, string? messageName);
}

/// <summary>The JSON representation of a record.</summary>
internal enum JsonStyle
{
    /// <summary>The format's own JSON encoding.</summary>
    Standard,

    /// <summary>Only Avro unions of several records are wrapped, logical types are readable, and Protobuf's default values are included.</summary>
    Readable,
}

/// <summary>A violation of a compatibility rule, such as READER_FIELD_MISSING_DEFAULT_VALUE. The description names the field.</summary>
internal sealed record Incompatibility(string Rule, string Path, string Description);

/// <summary>A referenced schema under the name by which it is imported.</summary>
internal sealed record ResolvedReference(string Name, string Text);

/// <summary>A schema is malformed or exceeds a limit.</summary>
internal sealed class InvalidSchemaException(string message, Exception? cause = null) : Exception(message, cause);
