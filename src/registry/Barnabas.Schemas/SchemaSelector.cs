using System.Text.Json;
using Barnabas.SchemaRegistry;
using Barnabas.SchemaRegistry.Rest;
using Barnabas.Schemas.Protobuf;

namespace Barnabas.Schemas;

/// <summary>Selects the registered schema to write with, according to the properties of Confluent's serializers.</summary>
internal sealed record SchemaSelector(RegistryCodec Codec, SchemaType Type, bool IsKey, SubjectNameStrategy Strategy)
{
    private const string StrategyPackage = "io.confluent.kafka.serializers.subject.";
    private const int MaxReportedIncompatibilities = 3;

    /// <summary><c>auto.register.schemas</c>. As in Confluent's serializers, it takes precedence over the ID and the latest version.</summary>
    public required bool AutoRegisters { get; init; }

    /// <summary><c>normalize.schemas</c>.</summary>
    public required bool Normalizes { get; init; }

    /// <summary><c>use.latest.version</c>.</summary>
    public required bool UsesLatest { get; init; }

    /// <summary><c>use.schema.id</c>.</summary>
    public required int? Id { get; init; }

    /// <summary>Whether the latest schema, or the one with <see cref="Id"/>, must be backward compatible with the record's own.</summary>
    public required bool IsStrict { get; init; }

    /// <summary>The Protobuf message that the record name strategies use, or null for the schema's first message.</summary>
    public string? MessageName { get; init; }

    /// <summary>Whether a record is written with its own schema, and not with one that the settings select.</summary>
    public bool UsesOwnSchema => AutoRegisters || (Id is null && !UsesLatest);

    /// <summary>Returns the strategy with a class name, or null if it is not supported.</summary>
    public static SubjectNameStrategy? FindStrategy(string className) =>
        className.Trim().Replace(StrategyPackage, "", StringComparison.Ordinal) switch
        {
            "TopicNameStrategy" => SubjectNameStrategy.Topic,
            "RecordNameStrategy" => SubjectNameStrategy.Record,
            "TopicRecordNameStrategy" => SubjectNameStrategy.TopicRecord,
            _ => null,
        };

    /// <exception cref="InvalidDataException">The strategy requires a record name, and the schema has none.</exception>
    public string SubjectOf(string topic, Func<ParsedSchema> schema) =>
        new SchemaSerializerOptions { SubjectNameStrategy = Strategy }.SubjectOf(new(topic, IsKey), () =>
            RecordNameOf(schema()) ?? throw new InvalidDataException($"{Strategy}NameStrategy requires the schema of a named record.")
        );

    /// <summary>Registers or looks up the schema for a topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="own">The record's own schema, which is evaluated only if the settings require it.</param>
    /// <param name="references">The references of that schema.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="SchemaRegistryException">The registry rejected a request or did not respond.</exception>
    /// <exception cref="InvalidDataException">The record's schema does not fit the settings.</exception>
    /// <exception cref="NotSupportedException">No record can be written with the selected schema.</exception>
    public async Task<ResolvedSchema> SelectAsync(
        string topic,
        Lazy<ParsedSchema> own,
        IReadOnlyList<SchemaReference> references,
        CancellationToken cancellationToken
    )
    {
        var subject = SubjectOf(topic, () => own.Value);
        if (UsesOwnSchema)
            return await ResolveAsync(subject, new(own.Value.CanonicalText, Type) { References = references }, cancellationToken);

        var selected = RequireWritable(
            await (Id is { } id ? Codec.GetAsync(new(id), subject, cancellationToken) : Codec.GetVersionAsync(subject, null, cancellationToken))
        );
        // A value is converted to the scale and the time unit of the selected Avro schema.
        if (!IsStrict || selected.Schema.CheckCanRead(own.Value, lenient: Type == SchemaType.Avro) is not { Count: > 0 } problems)
            return selected;
        throw new InvalidDataException(
            $"Schema {selected.Id} of subject {subject} is not backward compatible with the record's schema: "
                + string.Join("; ", problems.Take(MaxReportedIncompatibilities).Select(problem => problem.Description.TrimEnd('.')))
                + $". Set {(Id is null ? "latest" : "id")}.compatibility.strict=false to skip this check."
        );
    }

    /// <summary>Registers or looks up a record's own schema. Throws the same exceptions as <see cref="SelectAsync"/>.</summary>
    public async Task<ResolvedSchema> ResolveAsync(string subject, SchemaDefinition definition, CancellationToken cancellationToken)
    {
        var id = AutoRegisters
            ? await Codec.Client.RegisterAsync(subject, definition, Normalizes, cancellationToken)
            : (await Codec.Client.FindAsync(subject, definition, Normalizes, cancellationToken)).Id;
        return RequireWritable(await ReadBackAsync(id, subject, cancellationToken));
    }

    /// <summary>Looks up a schema's version in the topic's subject, even if it is soft-deleted. Returns null if the strategy gives no subject.</summary>
    /// <exception cref="SchemaRegistryException">The subject does not have the schema, or no registry responded.</exception>
    public async Task<int?> FindVersionAsync(string topic, ResolvedSchema schema, CancellationToken cancellationToken)
    {
        if (Strategy != SubjectNameStrategy.Topic && schema.Schema.RecordName is null)
            return null;
        var subject = SubjectOf(topic, () => schema.Schema);
        var message = new SchemaMessage(schema.Definition.Text, Type.ToString().ToUpperInvariant(), schema.Definition.References);
        var response = await Codec.Client.SendAsync(
            HttpMethod.Post,
            $"/subjects/{Uri.EscapeDataString(subject)}?deleted=true",
            JsonSerializer.SerializeToNode(message, RegistryJson.Default.SchemaMessage),
            $"find the version of schema {schema.Id} in subject {subject}",
            cancellationToken
        );
        var found = response.Deserialize(RegistryJson.Default.SchemaMessage);
        if (found is null || schema.Id.Guid is not null || found.Id == schema.Id.Id)
            return found?.Version;

        // Versions that differ only in their metadata have the same text.
        var uses = await Codec.Client.SendAsync(
            HttpMethod.Get,
            $"/schemas/ids/{schema.Id.Id}/versions?deleted=true&subject={Uri.EscapeDataString(subject)}",
            null,
            $"list the versions of schema {schema.Id}",
            cancellationToken
        );
        var versions = uses.EnumerateArray().Select(use => use.Deserialize(RegistryJson.Default.SchemaMessage));
        return (versions.LastOrDefault(use => use?.Subject == found.Subject) ?? found).Version;
    }

    /// <summary>Rejects a schema of another type, or one with data rules: a field that a rule encrypts must not be written in plaintext.</summary>
    public ResolvedSchema RequireWritable(ResolvedSchema schema) =>
        schema.Schema.Type != Type ? throw new NotSupportedException($"Schema {schema.Id} has the type {schema.Schema.Type}, but {Type} is required.")
        : schema.Definition.HasRules ? throw new NotSupportedException($"Schema {schema.Id} has data rules, which are not supported.")
        : schema;

    private string? RecordNameOf(ParsedSchema schema) =>
        MessageName is not null && schema is ProtobufSchema protobuf ? protobuf.GetMessage(MessageName).FullName : schema.RecordName;

    // The registered schema may have inherited data rules from its subject.
    private async Task<ResolvedSchema> ReadBackAsync(int id, string subject, CancellationToken cancellationToken)
    {
        try
        {
            return await Codec.GetAsync(new(id), subject, cancellationToken);
        }
        catch (SchemaRegistryException error) when (error.Status == System.Net.HttpStatusCode.NotFound)
        {
            // The schema exists, so the instance that responded is behind. This exception is retriable.
            throw new SchemaRegistryException(error.Message, error);
        }
    }
}
