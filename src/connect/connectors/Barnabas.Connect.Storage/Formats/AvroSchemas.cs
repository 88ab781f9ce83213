using System.Globalization;
using System.Text.Json.Nodes;
using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Schemas;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>Translates a Connect schema to an Avro schema.</summary>
internal sealed class AvroSchemas
{
    private const string DefaultNamespace = "io.confluent.connect.avro";

    private static readonly string[] ReservedNames = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];

    // A record can have one of these names, but readers would take a reference to it for the built-in type.
    private static readonly string[] ComplexTypeNames = ["record", "error", "enum", "array", "map", "union", "fixed", "request"];

    private readonly HashSet<string> _recordNames = [.. ReservedNames];
    private readonly List<(string Name, Schema Schema, string DefinedName)> _namedStructs = [];
    private readonly AvroDefaults _defaults;
    private readonly bool _isInferred;
    private string _namespacePrefix = "";

    // The positions of the enclosing fields, such as _2_0. An inferred schema only appends fields, so a name made of them stays the same in all files.
    private string _fieldPath = "";

    private AvroSchemas(bool isInferred, AvroDefaults defaults) => (_isInferred, _defaults) = (isInferred, defaults);

    public static string ToJson(Schema schema, bool isInferred, AvroDefaults defaults) => new AvroSchemas(isInferred, defaults).Required(schema).ToJsonString();

    /// <summary>Returns a valid Avro field name that differs from the record's earlier field names, and adds it to the set of earlier names.</summary>
    public static string FieldName(string name, HashSet<string> earlier) => Unique(Sanitize(name), earlier);

    // Avro names are limited to ASCII letters, digits and underscores. Any other character becomes _x and its code.
    private static string Sanitize(string name)
    {
        var valid = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) || c == '_' ? c.ToString() : $"_x{(int)c:X}"));
        return valid.Length == 0 || char.IsAsciiDigit(valid[0]) ? "_" + valid : valid;
    }

    private static string Unique(string name, HashSet<string> used)
    {
        var unique = name;
        for (var number = 2; !used.Add(unique); number++)
            unique = name + number.ToString(CultureInfo.InvariantCulture);
        return unique;
    }

    private static JsonObject Annotated(string type, string key, string value) => new() { ["type"] = type, [key] = value };

    private JsonNode Type(Schema schema)
    {
        if (!schema.IsOptional)
            return Required(schema);
        var union = new JsonArray(Required(schema));
        union.Insert(_defaults.NullBranchOf(schema), (JsonNode)"null");
        return union;
    }

    private JsonNode Required(Schema schema) =>
        schema.Kind() switch
        {
            ColumnKind.Boolean => (JsonNode)"boolean",
            ColumnKind.Int8 => Annotated("int", "connect.type", "int8"),
            ColumnKind.Int16 => Annotated("int", "connect.type", "int16"),
            ColumnKind.Int32 => (JsonNode)"int",
            ColumnKind.Int64 => (JsonNode)"long",
            ColumnKind.Float32 => (JsonNode)"float",
            ColumnKind.Float64 => (JsonNode)"double",
            ColumnKind.String => (JsonNode)"string",
            ColumnKind.Bytes => (JsonNode)"bytes",
            ColumnKind.Date => Annotated("int", "logicalType", "date"),
            ColumnKind.Time => Annotated("int", "logicalType", "time-millis"),
            ColumnKind.Timestamp => Annotated("long", "logicalType", "timestamp-millis"),
            ColumnKind.Decimal => new JsonObject
            {
                ["type"] = "bytes",
                ["logicalType"] = "decimal",
                ["precision"] = ColumnSchemas.DecimalPrecision,
                ["scale"] = LogicalTypes.ScaleOf(schema),
            },
            ColumnKind.Array => new JsonObject { ["type"] = "array", ["items"] = Type(schema.ValueSchema!) },
            ColumnKind.Map when schema.KeySchema!.Type == SchemaType.String => new JsonObject { ["type"] = "map", ["values"] = Type(schema.ValueSchema!) },
            ColumnKind.Map => new JsonObject
            {
                ["type"] = "array",
                ["items"] = Record($"{DefaultNamespace}.MapEntry", [("key", schema.KeySchema!, false), ("value", schema.ValueSchema!, true)]),
            },
            _ => Struct(schema),
        };

    // A named struct that occurs again, such as the row before and after a change, refers to its first definition.
    private JsonNode Struct(Schema schema)
    {
        var fields = schema.Fields.Select(field => (field.Name, field.Schema, true));
        if (schema.Name is null)
            return Record($"{DefaultNamespace}.ConnectDefault{_fieldPath}", fields);

        // A name without a dot inherits the enclosing namespace.
        var name = (schema.Name.Contains('.') ? "" : _namespacePrefix) + string.Join('.', schema.Name.Split('.').Select(Sanitize));
        if (_namedStructs.Find(known => known.Name == name && known.Schema.Fields.SequenceEqual(schema.Fields)).DefinedName is { } defined)
            return defined;
        var record = Record(name, fields);
        if (!ComplexTypeNames.Contains(name))
            _namedStructs.Add((name, schema, (string)record["name"]!));
        return record;
    }

    // Avro allows one definition per name, so other structs with the same name, or without one, are numbered.
    private JsonObject Record(string name, IEnumerable<(string Name, Schema Schema, bool AllowsNull)> fields)
    {
        var (enclosing, path) = (_namespacePrefix, _fieldPath);
        var fullName = Unique(name, _recordNames);
        _namespacePrefix = fullName[..(fullName.LastIndexOf('.') + 1)];
        var (fieldNames, definitions) = (new HashSet<string>(), new JsonArray());
        foreach (var (fieldName, schema, allowsNull) in fields)
        {
            if (_isInferred)
                _fieldPath = $"{path}_{definitions.Count}";
            var definition = new JsonObject { ["name"] = FieldName(fieldName, fieldNames), ["type"] = allowsNull ? Type(schema) : Required(schema) };
            var defaultValue = _defaults.Of(schema);
            if (defaultValue is not null || (allowsNull && schema.IsOptional))
                definition["default"] = defaultValue;
            definitions.Add((JsonNode)definition);
        }

        (_namespacePrefix, _fieldPath) = (enclosing, path);
        return new JsonObject
        {
            ["type"] = "record",
            ["name"] = fullName,
            ["fields"] = definitions,
        };
    }
}
