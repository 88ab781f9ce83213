using System.Text;
using System.Text.Json;
using Barnabas.Registry.Rules;
using Barnabas.Registry.State;
using Barnabas.Registry.Store;
using Barnabas.Schemas;
using Barnabas.Web.Rest;

namespace Barnabas.Registry.Rest;

/// <summary>The routes that take a schema: registration, lookup and the compatibility test.</summary>
internal sealed class RegistrationRoutes(SchemaStore store, RegistryOptions options)
{
    private readonly RegistryState _state = store.State;
    private readonly SchemaTable _table = store.State.Schemas;

    public void Map(RouteTable routes)
    {
        routes.Post("/subjects/{subject}/versions", RegisterAsync);
        routes.Post("/subjects/{subject}", store.Query(LookUp));
        routes.Post("/compatibility/subjects/{subject}/versions", store.Query(request => Test(request, null)));
        routes.Post("/compatibility/subjects/{subject}/versions/{version}", store.Query(request => Test(request, request.Version())));
    }

    // Every producer registers its schema when it starts. If the schema exists, that needs neither Kafka nor the write queue.
    private async Task RegisterAsync(RestContext request)
    {
        var schema = Read(request, request.SubjectToWrite(_state));
        var version = await store.ReadAsync(() => Registration.FindExisting(_state, schema, new SchemaCandidate(_state, schema)))
            ?? await store.WriteAsync(() => Registration.Decide(_state, schema));
        request.Response.Body = JsonText.Object(json =>
        {
            json.WriteNumber("id", version.Id);
            if (request.RejectsNewFields() && version.Content.Contract == default)
                return;
            json.WriteNumber("version", version.Version);
            json.WriteString("guid", version.Guid);
            request.Format(_table, version).Write(json);
        });
    }

    private byte[] LookUp(RestContext request)
    {
        var schema = Read(request, request.SubjectToRead(_state));
        var versions = _table.Versions(schema.Subject, request.IncludesDeleted());
        if (versions.Count == 0)
            throw RegistryException.SubjectNotFound(schema.Subject);
        return request.Describe(_table, new SchemaCandidate(_state, schema).FindEquivalent(versions) ?? throw RegistryException.SchemaNotFound());
    }

    // A subject that does not exist accepts any first schema.
    private byte[] Test(RestContext request, int? number)
    {
        var schema = Read(request, request.SubjectToRead(_state));
        var versions = number switch
        {
            null => _table.Versions(schema.Subject, includeDeleted: false),
            -1 => _table.Latest(schema.Subject, includeDeleted: false) is { } latest ? [latest] : [],
            int given => [_table.Find(schema.Subject, given, includeDeleted: false) ?? throw RegistryException.VersionNotFound(given)],
        };
        var reasons = FindProblems(schema, versions, request.Flag("verbose"));
        return JsonText.Object(json =>
        {
            json.WriteBoolean("is_compatible", reasons.Count == 0);
            if (request.Flag("verbose"))
                json.WriteRaw("messages", Encoding.UTF8.GetString(Responses.Strings(reasons)));
        });
    }

    private List<string> FindProblems(SchemaRequest schema, List<SchemaVersion> versions, bool isVerbose)
    {
        try
        {
            var candidate = new SchemaCandidate(_state, schema);
            candidate.Validate();
            return CompatibilityCheck.Run(_table, candidate, versions);
        }
        catch (InvalidSchemaException error) when (isVerbose)
        {
            return [error.Message];
        }
    }

    private static Guid? ReadGuid(JsonElement body) =>
        body.FindString("guid") is not { Length: > 0 } text ? null
        : Guid.TryParse(text, out var guid) ? guid
        : throw new JsonException("The field 'guid' must be a UUID.");

    private SchemaRequest Read(RestContext request, string subject) =>
        request.ReadBody(body =>
        {
            var content = SchemaContent.Read(body);
            if (content.Size > options.MaxSchemaBytes)
                throw RegistryException.TooLarge($"The schema is larger than {options.MaxSchemaBytes} bytes ({RegistryOptions.MaxSchemaBytesKey}).");
            content.Contract.Validate();
            foreach (var field in (string[])["schemaTagsToAdd", "schemaTagsToRemove"])
                if (body.Find(field, JsonValueKind.Array)?.GetArrayLength() > 0)
                    throw RegistryException.InvalidRequest($"The field '{field}' is not supported. Put the tags in the schema or its metadata.");
            if (body.FindBoolean("propagateSchemaTags") == true)
                throw RegistryException.InvalidRequest("The field 'propagateSchemaTags' is not supported. Put the tags in the schema or its metadata.");

            // Clients send 0 or -1 for an unset number, but old registries did assign the ID 0.
            var (id, version) = (body.FindInt("id"), body.FindInt("version"));
            var hasId = id > 0 || (id == 0 && _state.ModeOf(subject) == Modes.Import);
            return new SchemaRequest(
                subject,
                content with
                {
                    Type = content.Type.ToUpperInvariant(),
                },
                request.Flag("normalize"),
                hasId ? id : null,
                version > 0 ? version : null
            )
            {
                Access = request.Access(),
                ValidateDefaults = options.ValidatesDefaults,
                MustBeLatest = content.IsEmpty || (version == -1 && content.Contract != default),
                Guid = ReadGuid(body),
                IsDeleted = body.FindBoolean("deleted") == true,
                MaxId = _state.ModeOf(subject) == Modes.Import ? body.FindInt("maxId") : null,
            };
        });
}
