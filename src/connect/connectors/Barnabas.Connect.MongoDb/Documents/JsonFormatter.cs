using System.Globalization;
using System.Text;
using Barnabas.Protocol;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Documents;

/// <summary>The JSON dialects of <c>output.json.formatter</c>.</summary>
internal enum JsonFormat
{
    /// <summary>The legacy strict mode.</summary>
    Default,

    /// <summary>Canonical Extended JSON, which preserves every type.</summary>
    Extended,

    /// <summary>Relaxed Extended JSON, which dead letters use.</summary>
    Relaxed,

    /// <summary>Relaxed Extended JSON with IDs, dates, decimals and binary data as strings.</summary>
    Simplified,
}

/// <summary>Writes JSON with the Java driver's spacing, escapes and number format. Keys must match byte for byte to reach the same partitions.</summary>
internal readonly struct JsonFormatter(StringBuilder text, JsonFormat format)
{
    public static string Format(BsonValue value, JsonFormat format)
    {
        var text = new StringBuilder();
        new JsonFormatter(text, format).Write(value);
        return text.ToString();
    }

    private static string Digits(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static BsonDocument Pair(string first, BsonValue firstValue, string second, BsonValue secondValue) =>
        new() { { first, firstValue }, { second, secondValue } };

    private void Write(BsonValue value)
    {
        var (isExtended, isRelaxed) = (format == JsonFormat.Extended, format is JsonFormat.Relaxed or JsonFormat.Simplified);
        switch (value)
        {
            case BsonString item:
                WriteString(item.Value);
                break;
            case BsonDocument document:
                WriteDocument(document);
                break;
            case BsonArray array:
                WriteArray(array);
                break;
            case BsonBoolean item:
                text.Append(item.Value ? "true" : "false");
                break;
            case BsonNull:
                text.Append("null");
                break;
            case BsonInt32 item:
                WriteNumber("$numberInt", Digits(item.Value), isPlain: !isExtended);
                break;
            case BsonInt64 item:
                WriteNumber("$numberLong", Digits(item.Value), isPlain: isRelaxed);
                break;
            case BsonDouble { Value: var number }:
                WriteNumber("$numberDouble", JavaDouble.ToText(number), isPlain: isRelaxed ? double.IsFinite(number) : !isExtended);
                break;
            case BsonDecimal128 item:
                WriteText("$numberDecimal", item.Value.ToString());
                break;
            case BsonObjectId item:
                WriteText("$oid", item.Value.ToString());
                break;
            case BsonSymbol item:
                WriteText("$symbol", item.Name);
                break;
            case BsonDateTime item:
                WriteDate(item);
                break;
            case BsonBinaryData item:
                WriteBinary(Convert.ToBase64String(item.Bytes), ((byte)item.SubType).ToString("X2", CultureInfo.InvariantCulture));
                break;
            case BsonTimestamp item:
                text.Append(CultureInfo.InvariantCulture, $"{{\"$timestamp\": {{\"t\": {(uint)item.Timestamp}, \"i\": {(uint)item.Increment}}}}}");
                break;
            case BsonRegularExpression item when format == JsonFormat.Default:
                WriteDocument(Pair("$regex", item.Pattern, "$options", item.Options));
                break;
            case BsonRegularExpression item:
                WriteDocument(new("$regularExpression", Pair("pattern", item.Pattern, "options", item.Options)));
                break;
            case BsonJavaScriptWithScope item:
                WriteDocument(Pair("$code", item.Code, "$scope", item.Scope));
                break;
            case BsonJavaScript item:
                WriteDocument(new("$code", item.Code));
                break;
            case BsonMinKey:
                text.Append("{\"$minKey\": 1}");
                break;
            case BsonMaxKey:
                text.Append("{\"$maxKey\": 1}");
                break;
            case BsonUndefined:
                text.Append("{\"$undefined\": true}");
                break;
            default:
                throw new Data.DataException($"The BSON type {value.BsonType} has no JSON form");
        }
    }

    private void WriteDocument(BsonDocument document)
    {
        text.Append('{');
        for (var index = 0; index < document.ElementCount; index++)
        {
            if (index > 0)
                text.Append(", ");
            WriteString(document.GetElement(index).Name);
            text.Append(": ");
            Write(document[index]);
        }

        text.Append('}');
    }

    private void WriteArray(BsonArray array)
    {
        text.Append('[');
        for (var index = 0; index < array.Count; index++)
        {
            if (index > 0)
                text.Append(", ");
            Write(array[index]);
        }

        text.Append(']');
    }

    private void WriteNumber(string wrapper, string digits, bool isPlain)
    {
        if (isPlain)
            text.Append(digits);
        else
            WriteDocument(new(wrapper, digits));
    }

    private void WriteText(string wrapper, string value)
    {
        if (format == JsonFormat.Simplified)
            WriteString(value);
        else
            WriteDocument(new(wrapper, value));
    }

    private void WriteDate(BsonDateTime date)
    {
        if (date.IsValidDateTime && (format == JsonFormat.Simplified || (format == JsonFormat.Relaxed && date.MillisecondsSinceEpoch >= 0)))
        {
            var time = DateTimeOffset.FromUnixTimeMilliseconds(date.MillisecondsSinceEpoch);
            WriteText("$date", time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture));
            return;
        }

        text.Append("{\"$date\": ");
        WriteNumber("$numberLong", Digits(date.MillisecondsSinceEpoch), isPlain: format == JsonFormat.Default);
        text.Append('}');
    }

    private void WriteBinary(string base64, string subtype) =>
        Write(
            format switch
            {
                JsonFormat.Simplified => new BsonString(base64),
                JsonFormat.Default => Pair("$binary", base64, "$type", subtype),
                _ => new BsonDocument("$binary", Pair("base64", base64, "subType", subtype)),
            }
        );

    private void WriteString(string value)
    {
        text.Append('"');
        foreach (var character in value)
        {
            if (character is >= ' ' and <= '~' and not ('"' or '\\'))
                text.Append(character);
            else if ("\"\\\b\f\n\r\t".IndexOf(character, StringComparison.Ordinal) is >= 0 and var escape)
                text.Append('\\').Append("\"\\bfnrt"[escape]);
            else if (IsPrintable(character))
                text.Append(character);
            else
                text.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
        }

        text.Append('"');
    }

    private static bool IsPrintable(char character) =>
        char.GetUnicodeCategory(character) switch
        {
            UnicodeCategory.ModifierLetter => false,
            UnicodeCategory.SpaceSeparator => true,
            _ => char.IsLetter(character) || char.IsNumber(character) || char.IsPunctuation(character) || char.IsSymbol(character),
        };
}
