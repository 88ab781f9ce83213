using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Connect.Data;
using Barnabas.Connect.Json;
using Barnabas.Protocol;

namespace Barnabas.Connect.Converters;

/// <summary>Reads and writes values for the JSON converter, with or without a schema.</summary>
/// <param name="isDecimalNumeric">Whether decimals are numbers rather than base64 of their bytes.</param>
/// <param name="replacesNull">Whether a null becomes its schema's default, as a missing value always does.</param>
/// <param name="roundsNumbers">Whether a schemaless number with too many digits for a double is rounded instead of read as a decimal.</param>
[Experimental(Experiments.ConnectorHooks)]
public sealed class JsonValues(bool isDecimalNumeric, bool replacesNull, bool roundsNumbers = true)
{
    private const string VariableScaleDecimal = "io.debezium.data.VariableScaleDecimal";

    // An element's raw text may use any syntax that its document allowed.
    private static readonly JsonReaderOptions AlreadyParsed = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    private readonly FieldNames _names = new();
    private readonly SchemalessJson _schemaless = new(roundsNumbers);
    private (object? Values, byte[] Json) _lastShared = (null, []);
    private long _values;

    /// <summary>Whether Debezium's decimal without a fixed scale is written as a number instead of a struct.</summary>
    public bool UnwrapsDecimals { get; init; }

    /// <summary>Resets the count of the values that have been read.</summary>
    internal void BeginRecord() => _values = 0;

    /// <summary>Writes a value, whose schema may be null.</summary>
    /// <exception cref="DataException">The value does not match the schema.</exception>
    public void Write(JsonText json, Schema? schema, object? value)
    {
        if (value is null)
        {
            if (schema is null || schema.IsOptional && (schema.DefaultValue is null || !replacesNull))
                json.Null();
            else if (schema.DefaultValue is { } standard)
                Write(json, schema, standard);
            else
                throw new DataException("Conversion error: null value for field that is required and has no default value");
            return;
        }

        if (schema is { Name: not null } && LogicalTypes.IsLogical(schema))
            WriteLogical(json, schema, value);
        else
            WritePlain(json, schema, value);
    }

    /// <summary>Reads a value, whose schema may be null.</summary>
    /// <exception cref="DataException">The JSON does not match the schema.</exception>
    public object? Read(Schema? schema, JsonElement json)
    {
        if (schema is null)
            return json.ValueKind == JsonValueKind.Undefined ? null : _schemaless.Read(JsonMarshal.GetRawUtf8Value(json), AlreadyParsed);
        if (json.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined)
        {
            if (schema.DefaultValue is not null && (replacesNull || json.ValueKind == JsonValueKind.Undefined))
                return schema.DefaultValue;
            return schema.IsOptional
                ? null
                : throw new DataException($"Invalid null value for required {SchemaTypes.NameOf(schema.Type).ToUpperInvariant()} field");
        }

        try
        {
            return schema.Name is not null && LogicalTypes.IsLogical(schema) ? ReadLogical(schema, json) : ReadPlain(schema, json);
        }
        catch (OverflowException error)
        {
            throw new DataException($"The number exceeds the range or precision of {schema}. Declare a wider type in the schema.", error);
        }
        catch (Exception error) when (error is InvalidOperationException or FormatException)
        {
            throw new DataException($"A JSON value of kind {json.ValueKind} does not match the schema {schema}: {error.Message}", error);
        }
    }

    /// <exception cref="JsonException">The text is not exactly one JSON value.</exception>
    /// <exception cref="InvalidOperationException">A string is not valid Unicode.</exception>
    internal object? ReadWithoutSchema(ReadOnlySpan<byte> json) => _schemaless.Read(json);

    private void WriteLogical(JsonText json, Schema schema, object value)
    {
        switch (schema.Name, value)
        {
            case (LogicalTypes.Decimal, BigDecimal number) when isDecimalNumeric:
                json.Raw(System.Text.Encoding.ASCII.GetBytes(number.ToString()));
                break;
            case (LogicalTypes.Decimal, BigDecimal number):
                json.Base64(LogicalTypes.ToBytes(number, schema));
                break;
            case (LogicalTypes.Date, DateTime date):
                json.Number(LogicalTypes.ToDays(date));
                break;
            case (LogicalTypes.Time, DateTime time):
                json.Number(LogicalTypes.ToMillisecondsOfDay(time));
                break;
            case (LogicalTypes.Timestamp, DateTime instant):
                json.Number(LogicalTypes.ToMilliseconds(instant));
                break;
            default:
                throw new DataException(
                    $"Invalid type for {schema.Name}, underlying representation should be {SchemaTypes.NameOf(schema.Type)} but was {value.GetType().Name}"
                );
        }
    }

    private void WritePlain(JsonText json, Schema? schema, object value)
    {
        if (schema is not null)
            ConnectValues.Validate(schema, value, null);
        switch (value)
        {
            case string text:
                json.Text(text);
                break;
            case long number:
                json.Number(number);
                break;
            case int number:
                json.Number(number);
                break;
            case short number:
                json.Number(number);
                break;
            case sbyte number:
                json.Number(number);
                break;
            case bool flag:
                json.Boolean(flag);
                break;
            case double number when double.IsFinite(number):
                json.Number(number);
                break;
            case float number when float.IsFinite(number):
                json.Number(number);
                break;
            case double number:
                json.Text(JavaDouble.ToText(number));
                break;
            case float number:
                json.Text(JavaDouble.ToText(number));
                break;
            case BigDecimal number:
                json.Raw(System.Text.Encoding.ASCII.GetBytes(number.ToString()));
                break;
            case byte[] bytes:
                json.Base64(bytes);
                break;
            case Struct structure:
                WriteStruct(json, structure);
                break;
            case IReadOnlyDictionary<object, object?> map:
                WriteMap(json, schema, map);
                break;
            case IReadOnlyList<object?> list:
                json.BeginArray();
                foreach (var element in list)
                    Write(json, schema?.ValueSchema, element);
                json.EndArray();
                break;
            default:
                throw new DataException($"Java class {ConnectValues.JavaName(value)} does not have corresponding schema type.");
        }
    }

    private void WriteStruct(JsonText json, Struct structure)
    {
        if (UnwrapsDecimals && structure.Schema is { Name: VariableScaleDecimal, Fields: [{ Name: "scale" }, { Name: "value" }] })
        {
            WritePlain(json, null, DecimalOf(structure));
            return;
        }

        json.BeginObject();
        foreach (ref readonly var entry in _names.Of(structure.Schema).AsSpan())
        {
            json.RawName(entry.Quoted);
            // The most common values need no further validation.
            switch (structure.Get(entry.Field, replacesNull))
            {
                case string text when entry.PlainType == SchemaType.String:
                    json.Text(text);
                    break;
                case long number when entry.PlainType == SchemaType.Int64:
                    json.Number(number);
                    break;
                case int number when entry.PlainType == SchemaType.Int32:
                    json.Number(number);
                    break;
                case double number when entry.PlainType == SchemaType.Float64 && double.IsFinite(number):
                    json.Number(number);
                    break;
                case bool flag when entry.PlainType == SchemaType.Boolean:
                    json.Boolean(flag);
                    break;
                case Struct nested when entry.PlainType == SchemaType.Struct && nested.Schema.Equals(entry.Field.Schema):
                    WriteNested(json, nested);
                    break;
                case var value:
                    Write(json, entry.Field.Schema, value);
                    break;
            }
        }

        json.EndObject();
    }

    private static BigDecimal DecimalOf(Struct number)
    {
        if (number.Get("scale") is not int scale || number.Get("value") is not byte[] unscaled)
            throw new DataException("A VariableScaleDecimal has an invalid scale or value.");
        ConverterLimits.CheckDecimal(unscaled.Length);
        return new(new BigInteger(unscaled, isBigEndian: true), scale);
    }

    // The events of a snapshot share the values of their source struct, which is half of their JSON.
    private void WriteNested(JsonText json, Struct structure)
    {
        var shared = structure.SharedValues;
        if (shared is not null && shared == _lastShared.Values)
        {
            json.Raw(_lastShared.Json);
            return;
        }

        var start = json.Written.Length;
        structure.Validate();
        WriteStruct(json, structure);
        if (shared is not null)
            _lastShared = (shared, json.Written[start..].ToArray());
    }

    // A map with string keys is written as an object, and any other map as an array of pairs.
    private void WriteMap(JsonText json, Schema? schema, IReadOnlyDictionary<object, object?> map)
    {
        var isObject = schema is null ? map.Keys.All(key => key is string) : schema.KeySchema!.Type == SchemaType.String;
        if (isObject)
            json.BeginObject();
        else
            json.BeginArray();
        foreach (var (key, value) in map)
        {
            if (isObject)
            {
                json.Name((string)key);
                Write(json, schema?.ValueSchema, value);
                continue;
            }

            json.BeginArray();
            Write(json, schema?.KeySchema, key);
            Write(json, schema?.ValueSchema, value);
            json.EndArray();
        }

        if (isObject)
            json.EndObject();
        else
            json.EndArray();
    }

    private static object ReadLogical(Schema schema, JsonElement json) =>
        schema.Name switch
        {
            LogicalTypes.Date => LogicalTypes.FromDays(json.GetInt32()),
            LogicalTypes.Time => LogicalTypes.FromMillisecondsOfDay(json.GetInt32()),
            LogicalTypes.Timestamp => LogicalTypes.FromMilliseconds(json.GetInt64()),
            _ => json.ValueKind == JsonValueKind.Number
                ? ReadDecimal(json, LogicalTypes.ScaleOf(schema))
                : LogicalTypes.FromBytes(
                    json.GetBytesFromBase64() is { Length: > 0 } bytes ? bytes : throw new FormatException("The decimal value is empty."),
                    schema
                ),
        };

    private object ReadPlain(Schema schema, JsonElement json) =>
        schema.Type switch
        {
            SchemaType.Int8 => checked((sbyte)ReadInteger(json)),
            SchemaType.Int16 => checked((short)ReadInteger(json)),
            SchemaType.Int32 => checked((int)ReadInteger(json)),
            SchemaType.Int64 => ReadInteger(json),
            SchemaType.Float32 => json.ValueKind == JsonValueKind.String ? (float)ReadNonFinite(json) : RequireExact(json.GetSingle(), json) + 0f,
            SchemaType.Float64 => json.ValueKind == JsonValueKind.String ? ReadNonFinite(json) : RequireExact(json.GetDouble(), json) + 0d,
            SchemaType.Boolean => json.GetBoolean(),
            SchemaType.String => json.GetString()!,
            SchemaType.Bytes => json.GetBytesFromBase64(),
            SchemaType.Array => ReadArray(schema, json),
            SchemaType.Map => ReadMap(schema, json),
            _ => ReadStruct(schema, json),
        };

    // JSON numbers cannot represent these values, so they are written as strings.
    private static double ReadNonFinite(JsonElement json) =>
        json.GetString() switch
        {
            "NaN" => double.NaN,
            "Infinity" => double.PositiveInfinity,
            "-Infinity" => double.NegativeInfinity,
            var text => throw new FormatException($"\"{text}\" is not a number"),
        };

    // 1.0 and 1e3 are integers too.
    private static long ReadInteger(JsonElement json) =>
        json.TryGetInt64(out var whole) ? whole
        : Math.Abs(json.GetDouble()) is 0 or (>= 1 and <= long.MaxValue) ? (long)ReadDecimal(json, 0).WithScale(0).Unscaled
        : throw new OverflowException();

    // Sinks create a column with the schema's scale, and a database would round to it.
    private static BigDecimal ReadDecimal(JsonElement json, int scale) =>
        BigDecimal.Parse(json.GetRawText()) is var number && (number.Scale <= scale || (number.Unscaled % BigInteger.Pow(10, number.Scale - scale)).IsZero)
            ? number
            : throw new OverflowException();

    private static T RequireExact<T>(T nearest, JsonElement json)
        where T : struct, IFloatingPoint<T> => JsonNumber.IsExact(nearest, JsonMarshal.GetRawUtf8Value(json)) ? nearest : throw new OverflowException();

    private List<object?> ReadArray(Schema schema, JsonElement json)
    {
        ConverterLimits.CheckValues(_values += json.GetArrayLength());
        return [.. json.EnumerateArray().Select(element => Read(schema.ValueSchema, element))];
    }

    private Dictionary<object, object?> ReadMap(Schema schema, JsonElement json)
    {
        var map = new Dictionary<object, object?>();
        ConverterLimits.CheckValues(
            _values += json.ValueKind switch
            {
                JsonValueKind.Object => json.GetPropertyCount(),
                JsonValueKind.Array => json.GetArrayLength(),
                _ => 0,
            }
        );
        if (schema.KeySchema!.Type == SchemaType.String)
        {
            if (json.ValueKind != JsonValueKind.Object)
                throw new DataException("Maps with string fields should be encoded as JSON objects, but found " + Kind(json));
            foreach (var property in json.EnumerateObject())
                JsonMembers.Add(map, property.Name, Read(schema.ValueSchema, property.Value));
            return map;
        }

        if (json.ValueKind != JsonValueKind.Array)
            throw new DataException("Maps with non-string fields should be encoded as JSON array of tuples, but found " + Kind(json));
        foreach (var pair in json.EnumerateArray())
        {
            if (pair.ValueKind != JsonValueKind.Array || pair.GetArrayLength() != 2)
                throw new DataException(
                    "Found invalid map entry, expected length 2 but found " + (pair.ValueKind == JsonValueKind.Array ? pair.GetArrayLength() : 0)
                );
            JsonMembers.Add(map, Read(schema.KeySchema, pair[0]) ?? throw new DataException("A map's key is null."), Read(schema.ValueSchema, pair[1]));
        }

        return map;
    }

    private static string Kind(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False => "BOOLEAN",
            var kind => kind.ToString().ToUpperInvariant(),
        };

    private Struct ReadStruct(Schema schema, JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object)
            throw new DataException("Structs should be encoded as JSON objects, but found " + Kind(json));
        ConverterLimits.CheckValues(_values += schema.Fields.Count);
        var structure = new Struct(schema);
        var fields = schema.Fields;
        var names = _names.Of(schema);
        // Fast path: each field appears once, in schema order. Otherwise, look up each field by name.
        var at = 0;
        foreach (var property in json.EnumerateObject())
        {
            if (at == fields.Count || !property.NameEquals(names[at].Plain))
                return ReadFieldsByName(structure, json);
            structure.Put(fields[at], ReadField(fields[at], property.Value));
            at++;
        }

        return at == fields.Count ? structure : ReadFieldsByName(structure, json);
    }

    private object? ReadField(Field field, JsonElement json)
    {
        try
        {
            return Read(field.Schema, json);
        }
        catch (DataException error)
        {
            error.PrependField(field.Name);
            throw;
        }
    }

    private Struct ReadFieldsByName(Struct structure, JsonElement json)
    {
        var members = JsonMembers.ByField(structure.Schema, json, out var undeclared);
        if (undeclared is not null)
            throw new DataException($"The schema does not declare the field '{JsonMembers.Abbreviate(undeclared)}', whose value would be lost.");
        foreach (var field in structure.Schema.Fields)
            structure.Put(field, ReadField(field, members[field.Index]));
        return structure;
    }
}
