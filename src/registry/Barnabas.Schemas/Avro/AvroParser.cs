using System.Collections.ObjectModel;
using System.Text.Json;
using static Barnabas.Schemas.SchemaJson;
using Attributes = System.Collections.Generic.OrderedDictionary<string, System.Text.Json.JsonElement>;

namespace Barnabas.Schemas.Avro;

/// <summary>Parses one schema document and adds its named types to <paramref name="names"/>. The JSON depth limit bounds the recursion.</summary>
internal sealed class AvroParser(Dictionary<string, AvroType> names, bool validate, bool isImport)
{
    // A namespace is copied into each full name, so a long one would multiply the schema's size.
    private const int MaxNameLength = 1000;

    private static readonly string[] s_typeKeys = ["type", "name", "namespace", "doc", "aliases", "fields", "items", "values", "symbols", "size"];
    private static readonly string[] s_enumKeys = [.. s_typeKeys, "default"];
    private static readonly string[] s_fieldKeys = ["name", "type", "doc", "default", "order", "aliases"];

    private (AvroType Record, string Name)? _field;
    private long _namesLength;

    public static AvroKind? KindOf(string keyword) =>
        keyword switch
        {
            "null" => AvroKind.Null,
            "boolean" => AvroKind.Boolean,
            "int" => AvroKind.Int,
            "long" => AvroKind.Long,
            "float" => AvroKind.Float,
            "double" => AvroKind.Double,
            "bytes" => AvroKind.Bytes,
            "string" => AvroKind.String,
            "record" or "error" => AvroKind.Record,
            "enum" => AvroKind.Enum,
            "array" => AvroKind.Array,
            "map" => AvroKind.Map,
            "fixed" => AvroKind.Fixed,
            _ => null,
        };

    /// <summary>Splits a name. An unqualified name is in the enclosing namespace.</summary>
    public static (string? Namespace, string Name) SplitName(string name, string? enclosing)
    {
        var dot = name.LastIndexOf('.');
        var space = dot < 0 ? enclosing : name[..dot];
        return (string.IsNullOrEmpty(space) ? null : space, name[(dot + 1)..]);
    }

    public AvroType Parse(string text) => ParseType(ParseSchema(text, JsonCommentHandling.Skip), null);

    private AvroType ParseType(JsonElement json, string? space) =>
        json.ValueKind switch
        {
            JsonValueKind.String => Resolve(json.GetString()!, space),
            JsonValueKind.Array => ParseUnion(json, space),
            JsonValueKind.Object => ParseObject(Members(json), space),
            _ => throw Invalid($"A type must be a string, an object or an array, not {Abbreviate(json)}"),
        };

    private AvroType Resolve(string name, string? space)
    {
        if (KindOf(name) is { } kind and <= AvroKind.String)
            return new(kind, name);
        // The canonical text omits the leading dot, so it would refer to the other type.
        if (validate && space is not null && name.StartsWith('.') && names.ContainsKey(space + name))
            throw Invalid($"The type '{name}' is hidden by '{space}{name}'");
        if (names.TryGetValue(Qualify(name, space), out var type) || names.TryGetValue(name, out type))
            return type;
        throw KindOf(name) is null
            ? Invalid($"The type '{name}' is not defined earlier in the schema or in a reference")
            : Invalid($"The type '{name}' must be written as an object, such as {{\"type\":\"{name}\",...}}");
    }

    private AvroType ParseUnion(JsonElement json, string? space)
    {
        var branches = new OrderedDictionary<string, AvroType>();
        foreach (var item in json.EnumerateArray())
        {
            var branch = ParseType(item, space);
            if (branch.Kind == AvroKind.Union)
                throw Invalid("A union cannot directly contain another union");
            if (!branches.TryAdd(branch.FullName, branch))
                throw Invalid($"Duplicate type '{branch.FullName}' in a union");
        }
        return new(AvroKind.Union, "union") { Branches = [.. branches.Values] };
    }

    private AvroType ParseObject(Attributes json, string? space)
    {
        var keyword = RequireText(json, "type");
        if (KindOf(keyword) is not { } kind)
            return Resolve(keyword, space);
        return kind switch
        {
            AvroKind.Record or AvroKind.Enum or AvroKind.Fixed => ParseNamed(kind, json, space),
            AvroKind.Array or AvroKind.Map => new(kind, keyword)
            {
                Items = ParseType(Require(json, kind == AvroKind.Array ? "items" : "values"), space),
                Properties = CustomProperties(json, s_typeKeys),
            },
            _ => new(kind, keyword) { Properties = CustomProperties(json, s_typeKeys) },
        };
    }

    private AvroType ParseNamed(AvroKind kind, Attributes json, string? enclosing)
    {
        var (space, name) = SplitName(Qualify(RequireText(json, "name"), FindText(json, "namespace") ?? enclosing), null);
        var type = new AvroType(kind, CheckName(name), space)
        {
            IsError = FindText(json, "type") == "error",
            IsImported = isImport,
            Enclosing = _field?.Record,
            Doc = FindText(json, "doc"),
            Aliases = [.. ParseAliases(json).Select(alias => Qualify(alias, space)).Distinct()],
            EnumDefault = kind == AvroKind.Enum ? FindText(json, "default") : null,
            Size = kind == AvroKind.Fixed ? ParseSize(Require(json, "size")) : 0,
            Properties = CustomProperties(json, kind == AvroKind.Enum ? s_enumKeys : s_typeKeys),
        };
        if (KindOf(type.FullName) <= AvroKind.String || !names.TryAdd(type.FullName, type))
            throw Invalid($"The type '{type.FullName}' cannot be redefined");
        if (kind == AvroKind.Enum)
            AddSymbols(type, json);
        if (kind == AvroKind.Record)
        {
            foreach (var field in RequireArray(json, "fields", JsonValueKind.Object))
                AddField(type, Members(field));
        }
        return type;
    }

    private void AddSymbols(AvroType type, Attributes json)
    {
        foreach (var symbol in RequireArray(json, "symbols", JsonValueKind.String))
        {
            if (!type.TryAddSymbol(CheckName(symbol.GetString()!)))
                throw Invalid($"Duplicate symbol '{symbol}' in {type}");
        }
        if (validate && type.EnumDefault is { } fallback && type.IndexOfSymbol(fallback) < 0)
            throw Invalid($"The default '{Abbreviate(fallback)}' is not a symbol of {type}");
    }

    private void AddField(AvroType record, Attributes json)
    {
        var (outer, name) = (_field, CheckName(RequireText(json, "name")));
        _field = (record, name);
        var type = ParseType(Require(json, "type"), record.Namespace);
        var field = new AvroField
        {
            Name = name,
            Position = record.Fields.Count,
            Type = type,
            Doc = FindText(json, "doc"),
            Default = json.TryGetValue("default", out var value) ? AvroDefaults.UnquoteNumber(type, value) : null,
            Order = json.ContainsKey("order") ? RequireText(json, "order").ToLowerInvariant() : "ascending",
            Aliases = [.. ParseAliases(json).Distinct()],
            Properties = CustomProperties(json, s_fieldKeys),
        };
        if (field.Order is not ("ascending" or "descending" or "ignore"))
            throw Invalid("The attribute 'order' must be ascending, descending or ignore");
        if (!record.TryAddField(field))
            throw Invalid("Duplicate field name");
        _field = outer;
    }

    private int ParseSize(JsonElement json) =>
        json.ValueKind == JsonValueKind.Number && json.TryGetInt32(out var size) && size >= 0
            ? size
            : throw Invalid("The attribute 'size' must be a non-negative integer");

    private IEnumerable<string> ParseAliases(Attributes json) =>
        json.ContainsKey("aliases") ? RequireArray(json, "aliases", JsonValueKind.String).Select(alias => CheckLength(alias.GetString()!)) : [];

    private string Qualify(string name, string? enclosing)
    {
        var (space, simple) = SplitName(name, enclosing);
        return CheckLength(space is null ? simple : $"{space}.{simple}");
    }

    private string CheckLength(string name)
    {
        if ((_namesLength += name.Length) > SchemaLimits.MaxTextLength)
            throw Invalid($"The full names in the schema are longer than {SchemaLimits.MaxTextLength} characters in total");
        return name.Length <= MaxNameLength ? name : throw Invalid($"The name '{Abbreviate(name)}' is longer than {MaxNameLength} characters");
    }

    private string CheckName(string name) =>
        !validate || (name.Length > 0 && !char.IsDigit(name[0]) && name.All(c => char.IsLetterOrDigit(c) || c == '_'))
            ? CheckLength(name)
            : throw Invalid($"The name '{Abbreviate(name)}' must consist of letters, digits and underscores, and must not start with a digit");

    private static IReadOnlyDictionary<string, JsonElement> CustomProperties(Attributes json, string[] reserved) =>
        json.Keys.All(key => reserved.Contains(key))
            ? ReadOnlyDictionary<string, JsonElement>.Empty
            : new Attributes(json.Where(attribute => !reserved.Contains(attribute.Key)));

    private static string? FindText(Attributes json, string key) =>
        json.GetValueOrDefault(key) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    private JsonElement Require(Attributes json, string key) =>
        json.TryGetValue(key, out var value) ? value : throw Invalid($"The attribute '{key}' is missing");

    private string RequireText(Attributes json, string key) =>
        Require(json, key) is { ValueKind: JsonValueKind.String } text ? text.GetString()! : throw Invalid($"The attribute '{key}' must be a string");

    private JsonElement.ArrayEnumerator RequireArray(Attributes json, string key, JsonValueKind items) =>
        Require(json, key) is { ValueKind: JsonValueKind.Array } array && array.EnumerateArray().All(item => item.ValueKind == items)
            ? array.EnumerateArray()
            : throw Invalid($"The attribute '{key}' must be an array of {(items == JsonValueKind.String ? "strings" : "objects")}");

    private InvalidSchemaException Invalid(string message) => new(_field is var (record, name) ? $"{message} (field '{name}' of {record})." : $"{message}.");
}
