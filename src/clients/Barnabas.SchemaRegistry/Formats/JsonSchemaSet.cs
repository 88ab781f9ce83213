using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>A JSON Schema and its referenced schemas. A URI is only a lookup key and is never opened. Thread-safe.</summary>
internal sealed class JsonSchemaSet
{
    private const int MaxReferences = 1000;
    private const int MaxValues = 500_000;
    private const int MaxResources = 10_000;
    private const int MaxUriLength = 2048;

    // The base URI for schemas without an id.
    private static readonly Uri s_defaultBaseUri = new("schema://registry/");

    private readonly Dictionary<string, JsonSchemaResource> _byAddress = [];
    private readonly Dictionary<string, JsonSchemaResource> _byName = [];
    private readonly ConcurrentDictionary<(JsonSchemaResource From, string Reference), JsonSchemaPart> _found = new();
    private int _values;
    private int _resources;

    /// <exception cref="InvalidDataException">The schemas exceed a limit.</exception>
    public JsonSchemaSet(JsonElement root, IEnumerable<(string Name, JsonElement Schema)> references)
    {
        Root = AddDocument(root, s_defaultBaseUri, JsonSchemaDraft.UpToDraft7);
        foreach (var (name, schema) in references)
            _byName.TryAdd(name.TrimEnd('#'), AddDocument(schema, Combine(Root.Resource.Address, name) ?? s_defaultBaseUri, Root.Resource.Draft).Resource);
    }

    private enum Role
    {
        Document,
        Schema,
        SchemasByName,
        Data,
    }

    public JsonSchemaPart Root { get; }

    public JsonPatterns Patterns { get; } = new();

    /// <exception cref="JsonException">A schema is invalid.</exception>
    public static async Task<JsonSchemaSet> LoadAsync(SchemaDefinition definition, SchemaRegistryClient registry)
    {
        var documents = new OrderedDictionary<string, JsonElement>();
        var pending = new Queue<SchemaReference>(definition.References);
        while (pending.TryDequeue(out var reference))
        {
            if (documents.ContainsKey(reference.Name))
                continue;
            if (documents.Count == MaxReferences)
                throw new InvalidDataException($"the schema refers to more than {MaxReferences} other schemas");
            var referred = await registry.GetReferencedAsync(reference);
            documents.Add(reference.Name, JsonElement.Parse(referred.Text));
            foreach (var next in referred.References)
                pending.Enqueue(next);
        }
        return new(JsonElement.Parse(definition.Text), documents.Select(document => (document.Key, document.Value)));
    }

    /// <summary>Resolves a reference that appears in the given subschema.</summary>
    /// <exception cref="InvalidDataException">The reference cannot be resolved.</exception>
    public JsonSchemaPart Find(string reference, JsonSchemaPart from) =>
        _found.GetOrAdd((from.Resource, reference), static (key, set) => set.Resolve(key.Reference, key.From), this);

    private JsonSchemaPart AddDocument(JsonElement json, Uri address, JsonSchemaDraft inherited)
    {
        var draft = DraftOf(json) ?? inherited;
        var resource = AddResource(Combine(address, IdOf(json, draft)) ?? address, draft, null);
        _byAddress.TryAdd(address.AbsoluteUri, resource);
        return Add(json, resource, Role.Document);
    }

    private JsonSchemaResource AddResource(Uri address, JsonSchemaDraft draft, JsonSchemaResource? outer)
    {
        if (++_resources > MaxResources)
            throw new InvalidDataException($"the schema has more than {MaxResources} ids");
        var resource = new JsonSchemaResource(address, draft, outer);
        _byAddress.TryAdd(address.AbsoluteUri, resource);
        return resource;
    }

    private JsonSchemaPart Add(JsonElement json, JsonSchemaResource outer, Role role)
    {
        if (++_values > MaxValues)
            throw new InvalidDataException($"the schema has more than {MaxValues} JSON values");
        var isSchema = role is Role.Document or Role.Schema && json.ValueKind == JsonValueKind.Object;
        var id = isSchema ? IdOf(json, outer.Draft) : null;
        var resource =
            role == Role.Schema && Combine(outer.Address, id) is { } address && address != outer.Address
                ? AddResource(address, DraftOf(json) ?? outer.Draft, outer)
                : outer;
        JsonSchemaPart part = json.ValueKind switch
        {
            JsonValueKind.Array => new(json, resource) { Items = [.. json.EnumerateArray().Select(item => Add(item, resource, RoleOf("", role)))] },
            JsonValueKind.Object => new(json, resource) { Members = AddMembers(json, resource, role) },
            _ => new(json, resource),
        };
        if (role == Role.Document || resource != outer)
            resource.Anchors[""] = part;
        foreach (var anchor in isSchema ? new[] { SplitFragment(id ?? "").Fragment, part["$anchor"]?.Text, part["$dynamicAnchor"]?.Text } : [])
        {
            if (!string.IsNullOrEmpty(anchor))
                resource.Anchors.TryAdd(anchor, part);
        }
        return part;
    }

    private OrderedDictionary<string, JsonSchemaPart> AddMembers(JsonElement json, JsonSchemaResource resource, Role role)
    {
        var members = new OrderedDictionary<string, JsonSchemaPart>();
        foreach (var member in json.EnumerateObject())
            members[member.Name] = Add(member.Value, resource, RoleOf(member.Name, role));
        return members;
    }

    private static Role RoleOf(string key, Role parent) =>
        (parent, key) switch
        {
            (Role.SchemasByName, _) => Role.Schema,
            (Role.Data, _) or (_, "enum" or "const" or "default" or "examples") => Role.Data,
            (_, "properties" or "patternProperties" or "definitions" or "$defs" or "dependencies" or "dependentSchemas") => Role.SchemasByName,
            _ => Role.Schema,
        };

    private JsonSchemaPart Resolve(string reference, JsonSchemaResource from)
    {
        if (reference.Length > MaxUriLength)
            throw new InvalidDataException($"a schema reference is longer than {MaxUriLength} characters");
        var (path, fragment) = SplitFragment(reference);
        // Generators often give every subschema an id, but still write pointers that start at the document.
        var part =
            path.Length == 0
                ? FindFragment(from, fragment) ?? FindFragment(from.Document, fragment)
                : FindFragment(_byAddress.GetValueOrDefault(Combine(from.Address, path)?.AbsoluteUri ?? "") ?? _byName.GetValueOrDefault(path), fragment);
        return part ?? throw new InvalidDataException($"the schema reference {SchemaRegistryException.Quote(reference)} cannot be resolved");
    }

    private static JsonSchemaPart? FindFragment(JsonSchemaResource? resource, string fragment)
    {
        var part = fragment.StartsWith('/') ? resource?.Root : null;
        foreach (var step in fragment.Split('/').Skip(1))
        {
            part =
                part is { IsArray: true } && int.TryParse(step, CultureInfo.InvariantCulture, out var index)
                    ? part.Items.ElementAtOrDefault(index)
                    : part?[step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal)];
        }
        return part ?? resource?.Anchors.GetValueOrDefault(fragment);
    }

    private static (string Path, string Fragment) SplitFragment(string uri) =>
        uri.IndexOf('#') is >= 0 and var hash ? (uri[..hash], Uri.UnescapeDataString(uri[(hash + 1)..])) : (uri, "");

    private static Uri? Combine(Uri outer, string? relative) =>
        SplitFragment(relative ?? "").Path is { Length: > 0 and <= MaxUriLength } path
        && Uri.TryCreate(outer, path, out var uri)
        && uri.AbsoluteUri.Length <= MaxUriLength
            ? uri
            : null;

    private static string? IdOf(JsonElement schema, JsonSchemaDraft draft) =>
        draft == JsonSchemaDraft.UpToDraft7 && TextOf(schema, "$ref") is not null
            ? null
            : TextOf(schema, "$id") ?? (draft == JsonSchemaDraft.UpToDraft7 ? TextOf(schema, "id") : null);

    private static JsonSchemaDraft? DraftOf(JsonElement schema) =>
        TextOf(schema, "$schema") switch
        {
            { } uri when uri.Contains("/draft-0", StringComparison.Ordinal) => JsonSchemaDraft.UpToDraft7,
            { } uri when uri.Contains("/draft/2019", StringComparison.Ordinal) => JsonSchemaDraft.Draft2019,
            { } uri when uri.Contains("/draft/20", StringComparison.Ordinal) => JsonSchemaDraft.Draft2020,
            _ => null,
        };

    private static string? TextOf(JsonElement schema, string keyword) =>
        schema.ValueKind == JsonValueKind.Object && schema.TryGetProperty(keyword, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;
}
