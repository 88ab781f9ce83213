using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>A subschema and the base URI for its references.</summary>
internal readonly record struct JsonSchemaPart(JsonElement Schema, Uri Base);

/// <summary>A JSON Schema and its referenced schemas, keyed by URI. References are loaded only from the registry.</summary>
internal sealed class JsonSchemaSet
{
    private const int MaxReferences = 1000;

    // The base URI for schemas without an id.
    private static readonly Uri s_defaultBaseUri = new("schema://registry/");

    private readonly Dictionary<string, JsonSchemaPart> _parts = [];
    private readonly ConcurrentDictionary<(Uri Base, string Reference), JsonSchemaPart> _found = new();

    private JsonSchemaSet(JsonElement root)
    {
        // Up to draft 7, keywords next to $ref are ignored.
        var draft = root.ValueKind == JsonValueKind.Object && root.TryGetProperty("$schema", out var name) ? name.GetString() ?? "" : "";
        IsReferenceAlone = !draft.Contains("/draft/20", StringComparison.Ordinal);
        Root = new(root, AddressOf(root, s_defaultBaseUri));
    }

    public JsonSchemaPart Root { get; }

    public bool IsReferenceAlone { get; }

    /// <exception cref="JsonException">A schema is invalid.</exception>
    public static async Task<JsonSchemaSet> LoadAsync(SchemaDefinition definition, SchemaRegistryClient registry)
    {
        var set = new JsonSchemaSet(Parse(definition.Text));
        set.Add(set.Root.Schema, s_defaultBaseUri);
        await set.AddReferencesAsync(definition, [], registry);
        return set;
    }

    /// <summary>Resolves a reference against a base URI.</summary>
    /// <exception cref="InvalidDataException">The reference cannot be resolved.</exception>
    public JsonSchemaPart Find(string reference, Uri from) =>
        _found.GetOrAdd((from, reference), static (key, set) => set.Resolve(key.Reference, key.Base), this);

    /// <summary>Returns the base URI of a schema.</summary>
    public Uri AddressOf(JsonElement schema, Uri outer) => IdOf(schema) is { } id && !id.StartsWith('#') ? WithoutFragment(new Uri(outer, id)) : outer;

    private static JsonElement Parse(string text)
    {
        using var document = JsonDocument.Parse(text);
        return document.RootElement.Clone();
    }

    private static Uri WithoutFragment(Uri address) => address.Fragment.Length == 0 ? address : new Uri(address.AbsoluteUri[..^address.Fragment.Length]);

    private string? IdOf(JsonElement schema)
    {
        if (schema.ValueKind != JsonValueKind.Object || (IsReferenceAlone && schema.TryGetProperty("$ref", out _)))
            return null;
        return TextOf(schema, "$id") ?? TextOf(schema, "id");
    }

    private static string? TextOf(JsonElement schema, string keyword) =>
        schema.TryGetProperty(keyword, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    private async Task AddReferencesAsync(SchemaDefinition definition, HashSet<(string Subject, int Version)> known, SchemaRegistryClient registry)
    {
        foreach (var reference in definition.References)
        {
            if (!known.Add((reference.Subject, reference.Version)))
                continue;
            if (known.Count > MaxReferences)
                throw new InvalidDataException($"the schema refers to more than {MaxReferences} other schemas");
            var referred = await registry.GetReferencedAsync(reference);
            var schema = Parse(referred.Text);
            var address = new Uri(Root.Base, reference.Name);
            _parts.TryAdd(address.AbsoluteUri, new(schema, AddressOf(schema, address)));
            Add(schema, address);
            await AddReferencesAsync(referred, known, registry);
        }
    }

    // Indexes every subschema that has an id or an anchor.
    private void Add(JsonElement schema, Uri outer)
    {
        if (schema.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in schema.EnumerateArray())
                Add(item, outer);
        }
        if (schema.ValueKind != JsonValueKind.Object)
            return;
        var address = AddressOf(schema, outer);
        if (address != outer || ReferenceEquals(outer, s_defaultBaseUri))
            _parts.TryAdd(address.AbsoluteUri, new(schema, address));
        if (IdOf(schema) is ['#', ..] name)
            _parts.TryAdd(address.AbsoluteUri + name, new(schema, address));
        if (TextOf(schema, "$anchor") is { } anchor)
            _parts.TryAdd($"{address.AbsoluteUri}#{anchor}", new(schema, address));
        foreach (var member in schema.EnumerateObject())
        {
            if (member.Name is not ("enum" or "const" or "default" or "examples"))
                Add(member.Value, address);
        }
    }

    private JsonSchemaPart Resolve(string reference, Uri from)
    {
        var target = new Uri(from, reference);
        var fragment = Uri.UnescapeDataString(target.Fragment);
        var isName = fragment.Length > 1 && fragment[1] != '/';
        if (!_parts.TryGetValue(WithoutFragment(target).AbsoluteUri + (isName ? fragment : ""), out var part))
            throw Missing(reference);
        foreach (var step in isName ? [] : fragment.Split('/').Skip(1))
        {
            var name = step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);
            var outer = part.Schema;
            var inner = outer.ValueKind switch
            {
                JsonValueKind.Object when outer.TryGetProperty(name, out var member) => member,
                JsonValueKind.Array when uint.TryParse(name, CultureInfo.InvariantCulture, out var at) && at < outer.GetArrayLength() => outer[(int)at],
                _ => throw Missing(reference),
            };
            part = new(inner, AddressOf(inner, part.Base));
        }
        return part;
    }

    private static InvalidDataException Missing(string reference) => new($"the schema reference {reference} cannot be resolved");
}
