using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>How the registered schema interprets a value. A Base64 decimal does not contain its scale, nor a date or time its unit.</summary>
internal sealed class JsonTarget
{
    private readonly Dictionary<string, JsonTarget> _members = [];
    private readonly bool _isDecimalNumeric;

    /// <exception cref="DataException">A reader would misinterpret the values.</exception>
    public JsonTarget(Schema? schema, IEnumerable<JsonKeywords> declarations, bool isDecimalNumeric)
    {
        _isDecimalNumeric = isDecimalNumeric;
        var expanded = declarations.SelectMany(declaration => declaration.Expand());
        switch (schema)
        {
            case { Type: SchemaType.Struct, Name: ConnectToJsonSchema.OneOfName }:
                foreach (var branch in schema.Fields)
                    AddMember(branch.Name, branch.Schema, declarations);
                break;
            case { Type: SchemaType.Struct }:
                var properties = JsonKeywords.PropertiesOf(expanded);
                var others = JsonKeywords.ElementsOf(expanded, isArray: false);
                foreach (var field in schema.Fields)
                    AddMember(field.Name, field.Schema, properties.Contains(field.Name) ? properties[field.Name] : others);
                break;
            case { Type: SchemaType.Map } when ConnectToJsonSchema.IsObject(schema):
                foreach (var property in JsonKeywords.PropertiesOf(expanded))
                    AddMember(property.Key, schema.ValueSchema, property);
                Element = new(schema.ValueSchema, JsonKeywords.ElementsOf(expanded, isArray: false), isDecimalNumeric);
                break;
            case { Type: SchemaType.Map }:
                var entry = JsonKeywords.PropertiesOf(JsonKeywords.ElementsOf(expanded, isArray: true));
                AddMember("key", schema.KeySchema, entry["key"]);
                AddMember("value", schema.ValueSchema, entry["value"]);
                break;
            case { Type: SchemaType.Array }:
                Element = new(schema.ValueSchema, JsonKeywords.ElementsOf(expanded, isArray: true), isDecimalNumeric);
                break;
            case not null:
                List<JsonKeywords> targets = [.. expanded.Where(keywords => keywords.ValuesOf("type").Any(type => type.AsText() != "null"))];
                Decimal = MatchScalar(schema, targets);
                IsAmbiguous = targets.Where(target => HasNotationOf(schema, target)).DistinctBy(MeaningOf).Skip(1).Any();
                AcceptsText = targets.Exists(target => HasNotationOf(Schema.String, target));
                break;
        }
    }

    /// <summary>The registered schema of a decimal, or null if the value is undeclared or of another type.</summary>
    public Schema? Decimal { get; }

    /// <summary>Whether several types with different meanings, such as a date and a plain integer, have the value's notation.</summary>
    public bool IsAmbiguous { get; }

    /// <summary>Whether the value may be a string, which is also the notation of NaN and the infinities.</summary>
    public bool AcceptsText { get; }

    /// <summary>The target of an array's items or a map's values.</summary>
    public JsonTarget? Element { get; }

    public JsonTarget? Member(string name) => _members.GetValueOrDefault(name) ?? Element;

    private static string? MeaningOf(JsonKeywords target) =>
        target["title"].AsText() switch
        {
            (LogicalTypes.Decimal or LogicalTypes.Date or LogicalTypes.Time or LogicalTypes.Timestamp) and var name => name,
            _ => target["connect.type"].AsText() == "bytes" ? "bytes" : null,
        };

    private bool HasNotationOf(Schema schema, JsonKeywords target)
    {
        var isText = schema.Name == LogicalTypes.Decimal ? !_isDecimalNumeric : schema.Type is SchemaType.String or SchemaType.Bytes;
        return schema.Type != SchemaType.Boolean
            && target.ValuesOf("type").Any(type => isText ? type.AsText() == "string" : type.AsText() is "integer" or "number");
    }

    private void AddMember(string name, Schema? schema, IEnumerable<JsonKeywords> declarations)
    {
        try
        {
            _members[name] = new(schema, declarations, _isDecimalNumeric);
        }
        catch (DataException error)
        {
            error.PrependField(name);
            throw;
        }
    }

    private Schema? MatchScalar(Schema schema, List<JsonKeywords> targets)
    {
        if (targets.Count == 0)
            return null;
        if (targets.TrueForAll(target => SchemaMapping.IsMisreadAs(schema, target["title"].AsText())))
            throw new DataException($"{schema} cannot be written as {targets[0]["title"].AsText()}.");
        if (schema.Name != LogicalTypes.Decimal)
            return null;
        var scales = targets.Select(target => SchemaMapping.ScaleIn(target["connect.parameters"])).OfType<int>().Distinct().ToList();
        return scales is [>= -BigDecimal.MaxScale and <= BigDecimal.MaxScale and var scale] ? LogicalTypes.DecimalBuilder(scale).Build()
            : _isDecimalNumeric ? null
            : throw new DataException("The registered schema must declare exactly one valid scale for a Base64 decimal. Or set decimal.format=NUMERIC.");
    }
}
