using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.SchemaRegistry.Rest;

namespace Barnabas.SchemaRegistry;

/// <summary>
/// A client for the Confluent Schema Registry REST API. Thread-safe: share one instance across all serializers. Schemas by id, registrations and
/// lookups by content are cached.
/// </summary>
public sealed class SchemaRegistryClient : IDisposable
{
    private readonly RegistryConnection _connection;
    private readonly RegistryResponseCache<string, (int Id, bool HasRules)> _ids;
    private readonly RegistryResponseCache<string, RegisteredSchema> _registeredSchemas;
    private readonly RegistryResponseCache<(int Id, string? Subject), SchemaDefinition> _schemas;

    /// <summary>Creates a client. Connections are opened on demand.</summary>
    /// <exception cref="ArgumentException">The URL or a header is invalid.</exception>
    public SchemaRegistryClient(SchemaRegistryOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        Options = options;
        _connection = new(options);
        _ids = new(options.MaxCachedSchemas, _ => 0);
        _registeredSchemas = new(options.MaxCachedSchemas, registered => registered.Schema.Text.Length);
        _schemas = new(options.MaxCachedSchemas, schema => schema.Text.Length);
    }

    internal SchemaRegistryOptions Options { get; }

    /// <summary>Registers a schema under a subject, unless it is already registered, and returns its id.</summary>
    /// <param name="subject">The subject, such as <c>orders-value</c>.</param>
    /// <param name="schema">The schema.</param>
    /// <param name="normalize">Whether schemas that differ only in formatting are considered equal (<c>normalize.schemas</c>).</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="SchemaRegistryException">The schema is invalid or incompatible with earlier versions, or no registry responded.</exception>
    public Task<int> RegisterAsync(string subject, SchemaDefinition schema, bool normalize = false, CancellationToken cancellationToken = default)
    {
        return IdOfAsync(RegisterCoreAsync(subject, schema, normalize, cancellationToken));

        static async Task<int> IdOfAsync(Task<(int Id, bool HasRules)> registration) => (await registration.ConfigureAwait(false)).Id;
    }

    /// <summary>Finds a schema among the versions of a subject.</summary>
    /// <exception cref="SchemaRegistryException">The schema is not registered under the subject, or no registry responded.</exception>
    public Task<RegisteredSchema> FindAsync(string subject, SchemaDefinition schema, bool normalize = false, CancellationToken cancellationToken = default)
    {
        return _registeredSchemas.GetAsync(KeyOf(subject, schema, normalize), FetchAsync, cancellationToken);

        async Task<RegisteredSchema> FetchAsync() =>
            ToRegisteredSchema(await SendAsync($"find the schema in subject {subject}", PathOf(subject) + Normalized(normalize), schema));
    }

    /// <summary>Gets a schema by id.</summary>
    /// <exception cref="SchemaRegistryException">There is no such schema, or no registry responded.</exception>
    public Task<SchemaDefinition> GetSchemaAsync(int id, CancellationToken cancellationToken = default) =>
        _schemas.GetAsync((id, null), async () => ToSchema(await SendAsync($"read schema {id}", $"/schemas/ids/{id}")), cancellationToken);

    /// <summary>The schema with this ID in the context of a subject. IDs are unique only within a context.</summary>
    /// <exception cref="SchemaRegistryException">There is no such schema, or no registry responds.</exception>
    public Task<SchemaDefinition> GetSchemaAsync(string subject, int id, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(subject);
        return _schemas.GetAsync((id, subject), RequestAsync, cancellationToken);

        async Task<SchemaDefinition> RequestAsync()
        {
            try
            {
                return ToSchema(await SendAsync($"read schema {id}", $"/schemas/ids/{id}?subject={Uri.EscapeDataString(subject)}"));
            }
            catch (SchemaRegistryException e) when (e.Status == HttpStatusCode.NotFound && !subject.StartsWith(":.", StringComparison.Ordinal))
            {
                // The schema may be registered under another subject of the default context, as with a record name strategy or a mirrored topic.
                return await GetSchemaAsync(id, CancellationToken.None);
            }
        }
    }

    /// <summary>Gets a specific version of a subject. The result is not cached, because a permanently deleted version's number can be reused.</summary>
    /// <exception cref="SchemaRegistryException">There is no such version, or no registry responded.</exception>
    public Task<RegisteredSchema> GetVersionAsync(string subject, int version, CancellationToken cancellationToken = default) =>
        FetchVersionAsync(subject, $"{version}", cancellationToken);

    /// <summary>Gets the latest version of a subject. The result is not cached.</summary>
    /// <exception cref="SchemaRegistryException">There is no such subject, or no registry responded.</exception>
    public async Task<RegisteredSchema> GetLatestAsync(string subject, CancellationToken cancellationToken = default) =>
        ToRegisteredSchema(await SendAsync($"read the latest schema of subject {subject}", $"{PathOf(subject)}/versions/latest", null, cancellationToken));

    /// <summary>Whether a schema may become the next version of a subject.</summary>
    /// <exception cref="SchemaRegistryException">There is no such subject, the schema is invalid, or no registry responded.</exception>
    public async Task<SchemaCompatibility> TestCompatibilityAsync(string subject, SchemaDefinition schema, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(schema);
        var path = $"/compatibility{PathOf(subject)}/versions/latest?verbose=true";
        var response = await _connection.SendAsync(
            $"compare a schema with subject {subject}",
            path,
            ToMessage(schema),
            RegistryJson.Default.CompatibilityMessage,
            cancellationToken
        );
        return new(response.IsCompatible ?? throw Incomplete("is_compatible"), response.Messages ?? []);
    }

    /// <summary>The names of all subjects.</summary>
    /// <exception cref="SchemaRegistryException">No registry responded.</exception>
    public async Task<IReadOnlyList<string>> GetSubjectsAsync(CancellationToken cancellationToken = default) =>
        await _connection.SendAsync("list the subjects", "/subjects", null, RegistryJson.Default.StringArray, cancellationToken);

    /// <summary>Closes the connections. Serializers keep working with their cached schemas.</summary>
    public void Dispose() => _connection.Dispose();

    /// <summary>Like <see cref="RegisterAsync"/>, but also returns whether the version has data rules, which it may have inherited.</summary>
    internal Task<(int Id, bool HasRules)> RegisterCoreAsync(string subject, SchemaDefinition schema, bool normalize, CancellationToken cancellationToken)
    {
        return _ids.GetAsync(KeyOf(subject, schema, normalize), FetchAsync, cancellationToken);

        async Task<(int, bool)> FetchAsync()
        {
            var response = await SendAsync($"register the schema of subject {subject}", $"{PathOf(subject)}/versions{Normalized(normalize)}", schema);
            return (response.Id ?? throw Incomplete("id"), HasRules(response));
        }
    }

    /// <inheritdoc cref="RegistryConnection.FindProblemAsync"/>
    internal Task<string?> FindProblemAsync(CancellationToken cancellationToken) => _connection.FindProblemAsync(cancellationToken);

    /// <summary>Gets a schema by GUID. The result is not cached.</summary>
    internal async Task<SchemaDefinition> GetSchemaAsync(Guid guid, CancellationToken cancellationToken) =>
        ToSchema(await SendAsync($"read schema {guid}", $"/schemas/guids/{guid}", null, cancellationToken));

    /// <summary>Sends any request, without caching. The path must be escaped. The purpose completes the error message "Cannot ...".</summary>
    /// <exception cref="SchemaRegistryException">The request was rejected, or no registry responded.</exception>
    internal Task<JsonElement> SendAsync(HttpMethod method, string path, JsonNode? body, string purpose, CancellationToken cancellationToken)
    {
        var content = body is null ? null : Encoding.UTF8.GetBytes(body.ToJsonString());
        return _connection.SendAsync(purpose, method, path, content, RegistryJson.Default.JsonElement, cancellationToken);
    }

    /// <summary>Gets a referenced schema, even if it was soft-deleted. Not cached, because a permanently deleted version's number can be reused.</summary>
    internal async Task<SchemaDefinition> GetReferencedAsync(SchemaReference reference) =>
        (await GetVersionIncludingDeletedAsync(reference.Subject, reference.Version, CancellationToken.None)).Schema;

    internal Task<RegisteredSchema> GetVersionIncludingDeletedAsync(string subject, int version, CancellationToken cancellationToken) =>
        FetchVersionAsync(subject, $"{version}?deleted=true", cancellationToken);

    internal Task<int[]> ListVersionsAsync(string subject, bool includeDeleted, CancellationToken cancellationToken)
    {
        var path = $"{PathOf(subject)}/versions{(includeDeleted ? "?deleted=true" : "")}";
        return _connection.SendAsync($"list the versions of subject {subject}", path, null, RegistryJson.Default.Int32Array, cancellationToken);
    }

    private async Task<RegisteredSchema> FetchVersionAsync(string subject, string version, CancellationToken cancellationToken = default) =>
        ToRegisteredSchema(await SendAsync($"read a version of subject {subject}", $"{PathOf(subject)}/versions/{version}", null, cancellationToken));

    private Task<SchemaMessage> SendAsync(string purpose, string path, SchemaDefinition? schema = null, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(purpose, path, schema is null ? null : ToMessage(schema), RegistryJson.Default.SchemaMessage, cancellationToken);

    private static string PathOf(string subject)
    {
        ArgumentException.ThrowIfNullOrEmpty(subject);
        return $"/subjects/{Uri.EscapeDataString(subject)}";
    }

    private static string Normalized(bool normalize) => normalize ? "?normalize=true" : "";

    private static string KeyOf(string subject, SchemaDefinition schema, bool normalize)
    {
        ArgumentNullException.ThrowIfNull(schema);
        return $"{subject}\n{normalize}\n{schema.Type}\n{string.Join('\n', schema.References)}\n{schema.Text}";
    }

    private static SchemaMessage ToMessage(SchemaDefinition schema)
    {
        // Omit the type for Avro, because older Avro-only registries do not know the field.
        var type = schema.Type switch
        {
            SchemaType.Json => "JSON",
            SchemaType.Protobuf => "PROTOBUF",
            _ => null,
        };
        return new(schema.Text, type, schema.References.Count > 0 ? schema.References : null);
    }

    private static RegisteredSchema ToRegisteredSchema(SchemaMessage message) =>
        new(
            message.Subject ?? throw Incomplete("subject"),
            message.Version ?? throw Incomplete("version"),
            message.Id ?? throw Incomplete("id"),
            ToSchema(message)
        );

    private static SchemaDefinition ToSchema(SchemaMessage message)
    {
        var type = message.SchemaType switch
        {
            null or "AVRO" => SchemaType.Avro,
            "JSON" => SchemaType.Json,
            "PROTOBUF" => SchemaType.Protobuf,
            var other => throw new SchemaRegistryException($"Unsupported schema type {other}.", HttpStatusCode.OK, 0),
        };
        return new(message.Schema ?? throw Incomplete("schema"), type) { References = message.References ?? [], HasRules = HasRules(message) };
    }

    private static bool HasRules(SchemaMessage message) =>
        message.RuleSet?.Values.Any(rules => rules.ValueKind == JsonValueKind.Array && !rules.EnumerateArray().All(IsDisabled)) == true;

    private static bool IsDisabled(JsonElement rule) =>
        rule.ValueKind == JsonValueKind.Object && rule.TryGetProperty("disabled", out var flag) && flag.ValueKind == JsonValueKind.True;

    private static SchemaRegistryException Incomplete(string field) => new($"The schema registry response has no field '{field}'.", HttpStatusCode.OK, 0);
}
