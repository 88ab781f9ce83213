using System.Globalization;
using System.Numerics;
using System.Text;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Converters;

/// <summary>
/// Parses header values like Kafka Connect's <c>Values</c>. Recognizes booleans, numbers (as the smallest type that fits), ISO dates, and
/// JSON-style lists and maps. Anything else is a string.
/// </summary>
internal static class SimpleValues
{
    private const int MaxDepth = 64;
    private const int MaxNumberLength = 400;
    private const int MaxExponentDigits = 3;

    /// <summary>Parses a string and infers its schema.</summary>
    public static SchemaAndValue Parse(string text)
    {
        if (text.Length == 0)
            return new(Schema.String, text);
        var at = 0;
        // Text such as 007 or 1.10 stays a string, because its number would be written differently.
        return TryParse(text, ref at, 0) is { Value: not (null or string) and var value } parsed && HeaderText.Of(value) == text
            ? parsed
            : new(Schema.String, text);
    }

    private static SchemaAndValue? TryParse(string text, ref int at, int depth)
    {
        at = SkipSpace(text, at);
        if (at >= text.Length || depth > MaxDepth)
            return null;
        return text[at] switch
        {
            '[' => ParseArray(text, ref at, depth),
            '{' => ParseMap(text, ref at, depth),
            '"' when depth > 0 => ParseQuoted(text, ref at),
            _ => ParseToken(text, ref at, depth),
        };
    }

    private static SchemaAndValue? ParseArray(string text, ref int at, int depth)
    {
        at++;
        var values = new List<SchemaAndValue>();
        at = SkipSpace(text, at);
        if (at < text.Length && text[at] == ']')
        {
            at++;
            return new(SchemaBuilder.Array(null).Build(), new List<object?>());
        }

        while (true)
        {
            if (TryParse(text, ref at, depth + 1) is not { } element)
                return null;
            values.Add(element);
            at = SkipSpace(text, at);
            if (at >= text.Length)
                return null;
            if (text[at] == ',')
                at++;
            else if (text[at] == ']')
                break;
            else
                return null;
        }

        at++;
        if (HasSomeNulls(values))
            return null;
        var schema = CommonSchema(values);
        return new(SchemaBuilder.Array(schema).Build(), values.Select(value => Widen(value.Value, schema)).ToList());
    }

    private static SchemaAndValue? ParseMap(string text, ref int at, int depth)
    {
        at++;
        var keys = new List<SchemaAndValue>();
        var values = new List<SchemaAndValue>();
        at = SkipSpace(text, at);
        if (at < text.Length && text[at] == '}')
        {
            at++;
            return new(SchemaBuilder.Map(Schema.String, Schema.OptionalString).Build(), new Dictionary<object, object?>());
        }

        while (true)
        {
            if (TryParse(text, ref at, depth + 1) is not { Value: not null } key)
                return null;
            at = SkipSpace(text, at);
            if (at >= text.Length || text[at++] != ':')
                return null;
            if (TryParse(text, ref at, depth + 1) is not { } value)
                return null;
            keys.Add(key);
            values.Add(value);
            at = SkipSpace(text, at);
            if (at >= text.Length)
                return null;
            if (text[at] == ',')
                at++;
            else if (text[at] == '}')
                break;
            else
                return null;
        }

        at++;
        if (HasSomeNulls(values))
            return null;
        var keySchema = CommonSchema(keys);
        var valueSchema = CommonSchema(values);
        var map = new Dictionary<object, object?>();
        for (var i = 0; i < keys.Count; i++)
            map[Widen(keys[i].Value, keySchema)!] = Widen(values[i].Value, valueSchema);
        return new(keySchema is null ? null : SchemaBuilder.Map(keySchema, valueSchema).Build(), map);
    }

    private static SchemaAndValue? ParseQuoted(string text, ref int at)
    {
        var result = new StringBuilder();
        for (at++; at < text.Length; at++)
        {
            if (text[at] == '\\' && at + 1 < text.Length)
                result.Append(text[++at]);
            else if (text[at] == '"')
            {
                at++;
                return new(Schema.String, result.ToString());
            }
            else
                result.Append(text[at]);
        }

        return null;
    }

    private static SchemaAndValue? ParseToken(string text, ref int at, int depth)
    {
        var end =
            depth == 0 ? text.Length
            : text.AsSpan(at).IndexOfAny(",:]}") is >= 0 and var length ? at + length
            : text.Length;
        // Times contain colons, so extend a nested token past the colon if the result is a valid time.
        if (end < text.Length && text[end] == ':')
        {
            var far = text.AsSpan(end).IndexOfAny(",]}") is >= 0 and var more ? end + more : text.Length;
            if (Time(text[at..far].Trim()) is { } time)
            {
                at = far;
                return time;
            }
        }

        var token = text[at..end].Trim();
        at = end;
        // Nested strings must be quoted. Otherwise the whole input is a string that only looks like a list.
        return Token(token) is { } value && (depth == 0 || value.Value is not string) ? value : null;
    }

    private static SchemaAndValue? Token(string token)
    {
        switch (token)
        {
            case "":
                return null;
            case "null":
                return SchemaAndValue.Null;
            case "true":
                return new(Schema.Boolean, true);
            case "false":
                return new(Schema.Boolean, false);
        }

        if (token.Length <= MaxNumberLength && BigInteger.TryParse(token, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole))
            return NarrowInteger(whole);
        if (IsDecimal(token))
            return ParseFractional(token);
        if (
            DateTime.TryParseExact(
                token,
                "yyyy-MM-dd",
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
                out var date
            )
        )
            return new(LogicalTypes.DateSchema, date);
        return Time(token) ?? new(Schema.String, token);
    }

    private static SchemaAndValue? Time(string token)
    {
        if (
            DateTime.TryParseExact(
                token,
                "HH:mm:ss.fff'Z'",
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
                out var time
            )
        )
            return new(LogicalTypes.TimeSchema, DateTime.UnixEpoch + time.TimeOfDay);
        if (
            DateTime.TryParseExact(
                token,
                "yyyy-MM-dd'T'HH:mm:ss.fff'Z'",
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
                out var instant
            )
        )
            return new(LogicalTypes.TimestampSchema, instant);
        return null;
    }

    private static SchemaAndValue NarrowInteger(BigInteger number)
    {
        if (number >= sbyte.MinValue && number <= sbyte.MaxValue)
            return new(Schema.Int8, (sbyte)number);
        if (number >= short.MinValue && number <= short.MaxValue)
            return new(Schema.Int16, (short)number);
        if (number >= int.MinValue && number <= int.MaxValue)
            return new(Schema.Int32, (int)number);
        if (number >= long.MinValue && number <= long.MaxValue)
            return new(Schema.Int64, (long)number);
        return new(LogicalTypes.DecimalBuilder(0).Build(), new BigDecimal(number, 0));
    }

    private static bool IsDecimal(string token) =>
        token.Length <= MaxNumberLength
        // A hexadecimal ID such as 5837e49102938475 is not a number.
        && (token.AsSpan().IndexOfAny('e', 'E') is not (>= 0 and var mark) || token.AsSpan(mark + 1).TrimStart("+-").Length <= MaxExponentDigits)
        && token[0] != '.'
        && token.AsSpan().IndexOfAnyExcept("0123456789+-.eE") < 0
        && token.AsSpan().IndexOfAnyInRange('0', '9') >= 0
        && double.TryParse(token, NumberStyles.Float, CultureInfo.InvariantCulture, out _);

    // Uses the first of float, double and decimal that loses no digits.
    private static SchemaAndValue ParseFractional(string token)
    {
        var wide = double.Parse(token, NumberStyles.Float, CultureInfo.InvariantCulture);
        var narrow = (float)wide;
        if (float.IsFinite(narrow) && SameNumber(narrow.ToString("R", CultureInfo.InvariantCulture), token))
            return new(Schema.Float32, narrow);
        if (double.IsFinite(wide) && SameNumber(wide.ToString("R", CultureInfo.InvariantCulture), token))
            return new(Schema.Float64, wide);
        var exact = BigDecimal.Parse(token);
        return new(LogicalTypes.DecimalBuilder(exact.Scale).Build(), exact);
    }

    private static bool SameNumber(string shortest, string token) => BigDecimal.Parse(shortest).HasValueOf(BigDecimal.Parse(token));

    // A list of only nulls is valid. A mix of nulls and other values is treated as a string.
    private static bool HasSomeNulls(List<SchemaAndValue> values) =>
        values.Exists(value => value.Value is null) && values.Exists(value => value.Value is not null);

    // Returns the common schema of the elements, widening numbers without losing digits, or null if the types are mixed.
    private static Schema? CommonSchema(List<SchemaAndValue> values)
    {
        Schema? common = null;
        foreach (var (schema, _) in values)
        {
            if (schema is null)
                return null;
            if (common is null || common.Equals(schema))
                common = schema;
            else if (Rank(common) is var a and > 0 && Rank(schema) is var b and > 0)
                common =
                    Math.Max(a, b) == 5 && Math.Min(a, b) > 2 ? Schema.Float64
                    : a >= b ? common
                    : schema;
            else
                return null;
        }

        return common;
    }

    private static int Rank(Schema schema) =>
        schema.Name is not null
            ? 0
            : schema.Type switch
            {
                SchemaType.Int8 => 1,
                SchemaType.Int16 => 2,
                SchemaType.Int32 => 3,
                SchemaType.Int64 => 4,
                SchemaType.Float32 => 5,
                SchemaType.Float64 => 6,
                _ => 0,
            };

    private static object? Widen(object? value, Schema? schema) =>
        schema is { Name: null } && Rank(schema) > 0 ? Transforms.CastValue.To(value, schema.Type) : value;

    private static int SkipSpace(string text, int at)
    {
        while (at < text.Length && char.IsWhiteSpace(text[at]))
            at++;
        return at;
    }
}
