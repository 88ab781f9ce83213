using Barnabas.Client.Serialization;

namespace Barnabas.SchemaRegistry;

/// <summary>Options for schema serializers. Each member documents the corresponding property of Confluent's serializers.</summary>
public sealed record SchemaSerializerOptions
{
    /// <summary><c>auto.register.schemas</c>: whether to register new schemas. If false, an unregistered schema is rejected.</summary>
    public bool AutoRegisterSchemas { get; init; } = true;

    /// <summary>
    /// <c>use.latest.version</c>: whether to serialize records with the subject's latest schema. That schema is fetched when the topic's first record is
    /// serialized, and on each <c>PrepareAsync</c> call. If this option is true, the serializer never registers a schema, regardless of
    /// <see cref="AutoRegisterSchemas"/>.
    /// </summary>
    public bool UseLatestVersion { get; init; }

    /// <summary>Whether to write with a schema that has data rules instead of failing. The rules are not executed, so no field is encrypted.</summary>
    public bool IgnoreDataRules { get; init; }

    /// <summary><c>normalize.schemas</c>: whether schemas that differ only in formatting are considered equal.</summary>
    public bool NormalizeSchemas { get; init; }

    /// <summary>
    /// <c>json.fail.invalid.schema</c>: whether to reject JSON records that do not match their schema. The default is false, as in Java. Confluent's .NET
    /// serializer validates by default.
    /// </summary>
    public bool ValidateJson { get; init; }

    /// <summary><c>key.subject.name.strategy</c> and <c>value.subject.name.strategy</c>.</summary>
    public SubjectNameStrategy SubjectNameStrategy { get; init; } = SubjectNameStrategy.Topic;

    /// <summary>
    /// Whether to add a length prefix when a <c>byte[]</c> is serialized with the Avro schema <c>"bytes"</c>, as earlier versions did. Confluent's
    /// deserializers cannot read this format; read it with <see cref="SchemaDeserializers.LegacyAvroBytes"/>.
    /// </summary>
    public bool LegacyAvroBytes { get; init; }

    /// <summary>Escapes JSON strings as <see cref="Serializers.LegacyJson{T}(System.Text.Json.JsonSerializerOptions)"/> does.</summary>
    public bool LegacyJsonEscaping { get; init; }

    internal string SubjectOf(SerializationContext context, Func<string> record) =>
        SubjectNameStrategy switch
        {
            SubjectNameStrategy.Record => record(),
            SubjectNameStrategy.TopicRecord => $"{context.Topic}-{record()}",
            _ => TopicSubject(context),
        };

    internal static string TopicSubject(SerializationContext context) => $"{context.Topic}-{(context.IsKey ? "key" : "value")}";
}

/// <summary>Determines the subject under which a record's schema is registered.</summary>
public enum SubjectNameStrategy
{
    /// <summary>TopicNameStrategy: <c>orders-value</c> and <c>orders-key</c>; all records of a topic use versions of one schema.</summary>
    Topic,

    /// <summary>RecordNameStrategy: the record's full name, such as <c>shop.Order</c>, whatever the topic.</summary>
    Record,

    /// <summary>TopicRecordNameStrategy: <c>orders-shop.Order</c>; a topic has records of several types, each with its own versions.</summary>
    TopicRecord,
}
