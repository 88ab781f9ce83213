using System.Text.Json;
using Barnabas.Registry.State;

namespace Barnabas.Registry.Store;

/// <summary>The keys and values of <c>_schemas</c>, in Confluent's format. The order of a key's fields matters, because compaction compares bytes.</summary>
internal static class RecordFormat
{
    // A reservation is a NOOP record, which does not affect other registries.
    private const string ReservationPrefix = "barnabas-last-id:";

    /// <summary>Decodes a record. Returns null if its key type is unknown.</summary>
    /// <exception cref="JsonException">The record is malformed.</exception>
    public static RegistryRecord? Read(byte[] keyBytes, byte[]? valueBytes)
    {
        using var keyDocument = JsonDocument.Parse(keyBytes);
        using var valueDocument = valueBytes is null or [] ? null : JsonDocument.Parse(valueBytes);
        var (key, value) = (keyDocument.RootElement, valueDocument?.RootElement);
        var subject = key.FindString("subject") ?? RegistryState.Global;
        return key.RequireString("keytype") switch
        {
            "SCHEMA" => ReadSchema(subject, key.RequireInt("version"), value),
            "CONFIG" => new ConfigRecord(subject, value is { } config ? SubjectConfig.Read(config, SubjectConfig.StoredLevelField) : null),
            "MODE" => new ModeRecord(subject, value?.FindString("mode")),
            "DELETE_SUBJECT" => new DeleteSubjectRecord(subject, value?.RequireInt("version")),
            "CLEAR_SUBJECT" => value is null ? new NoopRecord() : new ClearSubjectRecord(subject),
            "CONTEXT" => new ContextRecord(key.RequireString("context"), value is not null),
            "NOOP" when value is { } reserved && subject.StartsWith(ReservationPrefix, StringComparison.Ordinal) => new ReservedIdRecord(
                subject[ReservationPrefix.Length..],
                reserved.RequireInt("id")
            ),
            "NOOP" => new NoopRecord(),
            _ => null,
        };
    }

    public static byte[] KeyOf(RegistryRecord record) =>
        JsonText.Object(json =>
        {
            var (type, subject) = Identify(record);
            json.WriteString("keytype", type);
            WriteIdentity(json, record, subject);
            json.WriteNumber("magic", record is SchemaRecord ? 1 : 0);
        });

    public static byte[]? ValueOf(RegistryRecord record)
    {
        return record switch
        {
            SchemaRecord { Value: { } version } => Value(json => WriteSchema(json, version)),
            ConfigRecord { Value: { } config } => Value(json => config.Write(json, SubjectConfig.StoredLevelField)),
            ModeRecord { Value: { } mode } => Value(json => json.WriteString("mode", mode)),
            DeleteSubjectRecord { Version: { } version } => Value(json => json.WriteNumber("version", version)),
            ReservedIdRecord reserved => Value(json => json.WriteNumber("id", reserved.Id)),
            ClearSubjectRecord or ContextRecord { Exists: true } => Value(null),
            SchemaRecord or ConfigRecord or ModeRecord or DeleteSubjectRecord or ContextRecord or NoopRecord => null,
        };

        byte[] Value(Action<Utf8JsonWriter>? writeFields) =>
            JsonText.Object(json =>
            {
                if (Identify(record).Subject is var subject and not RegistryState.Global)
                    WriteIdentity(json, record, subject);
                writeFields?.Invoke(json);
            });
    }

    private static (string Type, string? Subject) Identify(RegistryRecord record) =>
        record switch
        {
            SchemaRecord schema => ("SCHEMA", schema.Subject),
            ConfigRecord config => ("CONFIG", config.Scope),
            ModeRecord mode => ("MODE", mode.Scope),
            DeleteSubjectRecord delete => ("DELETE_SUBJECT", delete.Subject),
            ClearSubjectRecord clear => ("CLEAR_SUBJECT", clear.Scope),
            ContextRecord => ("CONTEXT", null),
            ReservedIdRecord reserved => ("NOOP", ReservationPrefix + reserved.Context),
            NoopRecord => ("NOOP", null),
        };

    private static void WriteIdentity(Utf8JsonWriter json, RegistryRecord record, string? subject)
    {
        if (subject is not null)
            json.WriteString("subject", subject == RegistryState.Global ? null : subject);
        if (record is SchemaRecord schema)
            json.WriteNumber("version", schema.Version);
        if (record is ContextRecord context)
        {
            json.WriteString("tenant", "default");
            json.WriteString("context", context.Context);
        }
    }

    private static SchemaRecord ReadSchema(string subject, int version, JsonElement? value) =>
        value is not { } json
            ? new SchemaRecord(subject, version, null)
            : SchemaRecord.Put(
                new SchemaVersion(subject, version, json.RequireInt("id"), SchemaContent.Read(json))
                {
                    IsDeleted = json.FindBoolean("deleted") == true,
                    StoredGuid = Guid.TryParse(json.FindString("guid"), out var guid) ? guid : ReadDigest(json),
                }
            );

    // Confluent's registry stores the GUID as a Base64 digest if it cannot be derived from the record.
    private static Guid? ReadDigest(JsonElement json) =>
        json.TryGetProperty("md5", out var text) && text.ValueKind == JsonValueKind.String && text.TryGetBytesFromBase64(out var digest) && digest.Length == 16
            ? new Guid(digest, bigEndian: true)
            : null;

    private static void WriteSchema(Utf8JsonWriter json, SchemaVersion version)
    {
        json.WriteNumber("id", version.Id);
        json.WriteUnlessNull("guid", version.StoredGuid?.ToString());
        version.Content.Write(json);
        json.WriteBoolean("deleted", version.IsDeleted);
    }
}
