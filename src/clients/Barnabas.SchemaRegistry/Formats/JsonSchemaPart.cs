using System.Collections.ObjectModel;
using System.Text.Json;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>The groups of JSON Schema drafts that are evaluated differently.</summary>
internal enum JsonSchemaDraft
{
    UpToDraft7,
    Draft2019,
    Draft2020,
}

/// <summary>A schema document, or a subschema with its own <c>$id</c>. It is the scope of JSON pointers and anchors.</summary>
internal sealed class JsonSchemaResource(Uri address, JsonSchemaDraft draft, JsonSchemaResource? outer)
{
    public Uri Address => address;

    public JsonSchemaDraft Draft => draft;

    public JsonSchemaResource Document => outer?.Document ?? this;

    /// <summary>The subschemas by anchor name. The empty name is the root.</summary>
    public Dictionary<string, JsonSchemaPart> Anchors { get; } = [];

    public JsonSchemaPart Root => Anchors[""];
}

/// <summary>A value in a schema document, indexed because lookups in a <see cref="JsonElement"/> take linear time. Thread-safe.</summary>
internal sealed class JsonSchemaPart(JsonElement schema, JsonSchemaResource resource)
{
    public JsonElement Schema => schema;

    public JsonSchemaResource Resource => resource;

    public IReadOnlyDictionary<string, JsonSchemaPart> Members { get; init; } = ReadOnlyDictionary<string, JsonSchemaPart>.Empty;

    public IReadOnlyList<JsonSchemaPart> Items { get; init; } = [];

    public string? Text => schema.ValueKind == JsonValueKind.String ? field ??= schema.GetString() : null;

    /// <exception cref="InvalidDataException">The number has too many digits.</exception>
    public ExactNumber? Number => schema.ValueKind == JsonValueKind.Number ? ExactNumber.Of(schema) : null;

    /// <summary>The value of a keyword such as <c>maxLength</c>, or null if it is not a 64-bit integer.</summary>
    public long? Integer => schema.ValueKind == JsonValueKind.Number && schema.TryGetInt64(out var value) ? value : Number?.ToInt64();

    public bool IsTrue => schema.ValueKind == JsonValueKind.True;

    public bool IsFalse => schema.ValueKind == JsonValueKind.False;

    public bool IsArray => schema.ValueKind == JsonValueKind.Array;

    public bool IsObject => schema.ValueKind == JsonValueKind.Object;

    /// <summary>Whether this is a <c>$ref</c> whose sibling keywords are ignored, as they are up to draft 7.</summary>
    public bool IsReferenceAlone => resource.Draft == JsonSchemaDraft.UpToDraft7 && this["$ref"]?.Text is not null;

    /// <summary>The strings of an array, or the single string.</summary>
    public IReadOnlySet<string> Names => field ??= (IsArray ? Items : [this]).Select(item => item.Text).OfType<string>().ToHashSet();

    /// <inheritdoc cref="JsonValues.KeyOf"/>
    public string Key => field ??= JsonValues.KeyOf(schema);

    public IReadOnlySet<string> ItemKeys => field ??= Items.Select(item => item.Key).ToHashSet();

    /// <summary>The schemas of an array's leading items, in the syntax of any draft.</summary>
    public IReadOnlyList<JsonSchemaPart> TupleItems => (this["prefixItems"] ?? this["items"])?.Items ?? [];

    /// <summary>The schema of the items after <see cref="TupleItems"/>.</summary>
    public JsonSchemaPart? RemainingItems => this["items"] is { IsArray: true } ? this["additionalItems"] : this["items"];

    public JsonSchemaPart? this[string key] => Members.GetValueOrDefault(key);

    /// <summary>The members of a keyword such as <c>properties</c>. Empty if the keyword is absent.</summary>
    public IReadOnlyDictionary<string, JsonSchemaPart> MembersOf(string key) => this[key]?.Members ?? ReadOnlyDictionary<string, JsonSchemaPart>.Empty;

    public override string ToString() => SchemaRegistryException.Quote(Text ?? schema.GetRawText());
}
