using Barnabas.SchemaRegistry;

namespace Barnabas.Schemas;

/// <summary>A registered schema, parsed together with its references.</summary>
internal sealed record ResolvedSchema(SchemaId Id, SchemaDefinition Definition, ParsedSchema Schema)
{
    /// <summary>The version, if the schema was requested by subject and version.</summary>
    public int? Version { get; init; }

    /// <summary>Converts JSON to a record's key or value, including the schema ID.</summary>
    /// <exception cref="InvalidDataException">The JSON does not match the schema, or the schema has rules such as field encryption.</exception>
    public byte[] EncodeFromJson(string json, JsonStyle style, string? messageName) =>
        Definition.HasRules
            ? throw new InvalidDataException($"Schema {Id} has data rules, which are not supported.")
            : Id.Frame(Schema.EncodeFromJson(json, style, messageName));
}

/// <summary>
/// Fetches, parses and caches a registry's schemas. Thread-safe; does not own the client. The methods throw <see cref="SchemaRegistryException"/> or
/// <see cref="InvalidSchemaException"/>, and failures are not cached.
/// </summary>
internal sealed class RegistryCodec(SchemaRegistryClient client)
{
    private readonly RegistryResponseCache<(SchemaId Id, string? Subject), (ResolvedSchema Schema, long Length)> _schemas = new(
        client.Options.MaxCachedSchemas,
        entry => entry.Length
    );

    public SchemaRegistryClient Client => client;

    /// <summary>Gets a record's schema. The subject selects the context of a numeric ID.</summary>
    public Task<ResolvedSchema> GetAsync(SchemaId id, string? subject, CancellationToken cancellationToken)
    {
        return GetOrParseAsync(id, subject, FetchAsync, cancellationToken);

        Task<SchemaDefinition> FetchAsync()
        {
            if (id.Guid is { } guid)
                return client.GetSchemaAsync(guid, CancellationToken.None);
            return subject is null ? client.GetSchemaAsync(id.Id, CancellationToken.None) : client.GetSchemaAsync(subject, id.Id, CancellationToken.None);
        }
    }

    /// <summary>Gets a version of a subject. A null version selects the latest, which costs one request per call.</summary>
    public async Task<ResolvedSchema> GetVersionAsync(string subject, int? version, CancellationToken cancellationToken)
    {
        var registered = version is null or -1
            ? await client.GetLatestAsync(subject, cancellationToken)
            : await client.GetVersionAsync(subject, version.Value, cancellationToken);
        var resolved = await GetOrParseAsync(new(registered.Id), subject, () => Task.FromResult(registered.Schema), cancellationToken);
        return resolved with { Version = registered.Version, Definition = registered.Schema };
    }

    /// <summary>Fetches a schema's references and parses it. The result is not cached.</summary>
    public async Task<ParsedSchema> ParseAsync(SchemaDefinition definition, bool validate, CancellationToken cancellationToken) =>
        SchemaParser.Parse(definition.Type, definition.Text, await ResolveAsync(definition, null, cancellationToken), validate);

    private async Task<ResolvedSchema> GetOrParseAsync(SchemaId id, string? subject, Func<Task<SchemaDefinition>> fetch, CancellationToken cancellationToken)
    {
        return (await _schemas.GetAsync((id, subject), LoadAsync, cancellationToken)).Schema;

        async Task<(ResolvedSchema, long)> LoadAsync()
        {
            var definition = await fetch();
            var references = await ResolveAsync(definition, subject, CancellationToken.None);
            var parsed = SchemaParser.Parse(definition.Type, definition.Text, references, validate: false);
            return (new(id, definition, parsed), definition.Text.Length + references.Sum(reference => reference.Text.Length));
        }
    }

    private async Task<List<ResolvedReference>> ResolveAsync(SchemaDefinition root, string? rootSubject, CancellationToken cancellationToken)
    {
        var resolved = new List<ResolvedReference>();
        var names = new HashSet<string>();
        long length = root.Text.Length;
        await VisitAsync(root, rootSubject, 1);
        return resolved;

        async Task VisitAsync(SchemaDefinition definition, string? subject, int depth)
        {
            foreach (var reference in definition.References)
            {
                if (reference is not { Name: not null, Subject.Length: > 0 })
                    throw new InvalidSchemaException("A schema reference must have a name and a subject.");
                if (!names.Add(reference.Name))
                    continue;
                if (depth > SchemaLimits.MaxReferenceDepth)
                    throw new InvalidSchemaException($"The chain of schema references is longer than {SchemaLimits.MaxReferenceDepth}.");
                var qualified = ContextOf(reference.Subject).Length > 0 ? reference.Subject : ContextOf(subject) + reference.Subject;
                var referenced = await client.GetReferencedAsync(reference with { Subject = qualified }).WaitAsync(cancellationToken);
                SchemaParser.CheckReferenceLimits(names.Count, length += referenced.Text.Length);
                await VisitAsync(referenced, qualified, depth + 1);
                resolved.Add(new(reference.Name, referenced.Text));
            }
        }
    }

    // Returns the prefix of ":.context:subject". An unqualified reference is in the context of the schema that declares it.
    private static string ContextOf(string? subject) => subject is [':', '.', ..] ? subject[..(subject.IndexOf(':', 1) + 1)] : "";
}
