using System.Globalization;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.Records;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>A record's key and value as BSON. Each is converted on first use, so that an unused key can have any format.</summary>
internal sealed class SinkDocument(SinkRecord record, bool isStoredData = false, bool convertsTimes = false)
{
    private BsonDocument? _key;
    private Action<BsonDocument>? _keyEdits;

    public SinkRecord Record => record;

    /// <summary>The value; null for a tombstone.</summary>
    /// <exception cref="DataException">It is not a document.</exception>
    public BsonDocument? Value => field ??= ToDocument(record.Value, record.ValueSchema, "value");

    /// <summary>The key; null if the record has none.</summary>
    /// <exception cref="DataException">It is not a document.</exception>
    public BsonDocument? Key
    {
        get
        {
            if (_key is null && (_key = ToDocument(record.Key, record.KeySchema, "key")) is not null)
                _keyEdits?.Invoke(_key);
            return _key;
        }
    }

    /// <summary>The <c>_id</c> that the ID strategy has added; null if there is none.</summary>
    public BsonValue? GeneratedId { get; set; }

    /// <summary>Modifies the key. If the key has not been converted to BSON yet, the edit is deferred until the conversion.</summary>
    public void EditKey(Action<BsonDocument> edit)
    {
        if (_key is null)
            _keyEdits += edit;
        else
            edit(_key);
    }

    private BsonDocument? ToDocument(object? data, Schema? schema, string part)
    {
        if (data is null)
            return null;
        try
        {
            var value = data switch
            {
                string text => BsonParser.ParseJson(text, isStoredData),
                byte[] bytes => BsonParser.ParseBson(bytes),
                _ => ToBson(data, schema, depth: 0),
            };

            // JsonConverter quotes the JSON text of the source connector a second time.
            if (value is BsonString quoted && quoted.Value.StartsWith('{'))
                value = BsonParser.ParseJson(quoted.Value, isStoredData);
            return value as BsonDocument ?? throw new DataException($"Its type is {value.BsonType}");
        }
        catch (DataException error)
        {
            throw new DataException($"The {part} is not a document. {error.Message}");
        }
    }

    private BsonValue ToBson(object? data, Schema? schema, int depth)
    {
        if (depth > BsonParser.MaxDepth)
            throw new DataException($"It is nested more than {BsonParser.MaxDepth} levels deep");
        if (convertsTimes && TimeUnits.ToEpochMilliseconds(data, schema) is { } milliseconds)
            return new BsonDateTime(milliseconds);
        switch (data)
        {
            case null:
                return BsonNull.Value;
            case string text:
                return new BsonString(text);
            case long number:
                return new BsonInt64(number);
            case double number:
                return new BsonDouble(number);
            case bool flag:
                return flag ? BsonBoolean.True : BsonBoolean.False;
            case int number:
                return new BsonInt32(number);
            case short number:
                return new BsonInt32(number);
            case sbyte number:
                return new BsonInt32(number);
            case float number:
                return new BsonDouble(number);
            case byte[] bytes:
                return new BsonBinaryData(bytes);
            case DateTime time:
                return new BsonDateTime(new DateTimeOffset(time.Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds());
            case BigDecimal number:
                return Decimal128.TryParse(number.ToString(), out var exact)
                    ? new BsonDecimal128(exact)
                    : throw new DataException("A decimal does not fit the 34 digits of Decimal128");
            case Struct structure:
                var fields = new BsonDocument();
                foreach (var member in structure.Schema.Fields)
                    fields[member.Name] = ToBson(structure.Get(member), member.Schema, depth + 1);
                return fields;
            case IReadOnlyDictionary<object, object?> map:
                var entries = new BsonDocument();
                foreach (var (key, value) in map)
                    entries[NameOf(key)] = ToBson(value, schema?.ValueSchema, depth + 1);
                return entries;
            case IReadOnlyList<object?> list:
                var array = new BsonArray(list.Count);
                foreach (var item in list)
                    array.Add(ToBson(item, schema?.ValueSchema, depth + 1));
                return array;
            default:
                throw new DataException($"The type {data.GetType()} has no BSON form");
        }
    }

    private static string NameOf(object key) =>
        key switch
        {
            string name => name,
            bool flag => flag ? "true" : "false",
            sbyte or short or int or long => Convert.ToString(key, CultureInfo.InvariantCulture)!,
            _ => throw new DataException("The keys of a map must be strings, integers or booleans"),
        };
}
