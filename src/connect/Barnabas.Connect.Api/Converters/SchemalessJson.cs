using System.Globalization;
using System.Text;
using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Converters;

/// <summary>Reads JSON without a schema in one pass: objects become maps, arrays become lists, and numbers become longs or doubles. Thread-safe.</summary>
/// <param name="roundsNumbers">Whether a number that neither type holds becomes the nearest double. Otherwise it becomes a <see cref="BigDecimal"/>.</param>
internal sealed class SchemalessJson(bool roundsNumbers)
{
    private const int MaxCachedNameLength = 128;
    private const int MaxInitialCapacity = 1024;

    private const int ExactDoubleDigits = 15;
    private const int MaxDoubleDigits = 17;
    private static readonly object True = true;
    private static readonly object False = false;

    // Consecutive records usually have the same names in the same order, so they can share the strings.
    private readonly string?[] _namesByPosition = new string?[1024];
    private int _values;

    // They also have a similar number of fields, so the outermost map need not grow.
    private int _lastFieldCount;

    /// <exception cref="JsonException">The text is not exactly one JSON value.</exception>
    /// <exception cref="InvalidOperationException">A string is not valid Unicode.</exception>
    public object? Read(ReadOnlySpan<byte> json, JsonReaderOptions options = default)
    {
        var reader = new Utf8JsonReader(json, options with { MaxDepth = ConverterLimits.MaxJsonDepth });
        var position = _values = 0;
        reader.Read();
        var value = ReadValue(ref reader, ref position);

        // Throws if anything follows the value.
        reader.Read();
        return value;
    }

    private object? ReadValue(ref Utf8JsonReader reader, ref int position)
    {
        ConverterLimits.CheckValues(++_values);
        switch (reader.TokenType)
        {
            case JsonTokenType.True:
                return True;
            case JsonTokenType.False:
                return False;
            case JsonTokenType.Number:
                return reader.TryGetInt64(out var integer) ? integer : ReadNumber(ref reader);
            case JsonTokenType.String:
                return reader.GetString();
            case JsonTokenType.StartArray:
                var list = new List<object?>();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    list.Add(ReadValue(ref reader, ref position));
                return list;
            case JsonTokenType.StartObject:
                var isRoot = reader.CurrentDepth == 0;
                var map = new Dictionary<object, object?>(isRoot ? _lastFieldCount : 0);
                while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
                {
                    var name = ReadName(ref reader, position++);
                    reader.Read();
                    JsonMembers.Add(map, name, ReadValue(ref reader, ref position));
                }

                if (isRoot)
                    _lastFieldCount = Math.Min(map.Count, MaxInitialCapacity);
                return map;
            default:
                return null;
        }
    }

    private object ReadNumber(ref Utf8JsonReader reader)
    {
        var nearest = reader.GetDouble();
        var text = reader.ValueSpan;
        if (roundsNumbers || (text.Length <= ExactDoubleDigits && double.IsNormal(nearest)))
            return nearest;
        var mantissa = text.IndexOfAny("eE"u8) is >= 0 and var mark ? text[..mark] : text;
        var significant = mantissa.Trim("-0."u8);
        var digits = significant.Length - significant.Count((byte)'.');
        if (digits == 0 || (double.IsNormal(nearest) && digits <= ExactDoubleDigits))
            return nearest;
        Span<byte> printed = stackalloc byte[32];
        if (nearest.TryFormat(printed, out var length, "R", CultureInfo.InvariantCulture) && printed[..length].SequenceEqual(text))
            return nearest;
        var isInteger = !text.ContainsAny(".eE"u8);
        try
        {
            var exact = BigDecimal.Parse(Encoding.ASCII.GetString(text));
            if (double.IsNormal(nearest) && !isInteger && digits <= MaxDoubleDigits)
                return PrintsAs("R") ? nearest : RoundedNumbers.Box(nearest, exact);
            return double.IsFinite(nearest) && (PrintsAs("R") || (!isInteger && PrintsAs($"G{digits}"))) ? nearest : exact;

            bool PrintsAs(string format) => BigDecimal.Parse(nearest.ToString(format, CultureInfo.InvariantCulture)).HasValueOf(exact);
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            throw new DataException($"A JSON number is out of range: {error.Message}", error);
        }
    }

    private string ReadName(ref Utf8JsonReader reader, int position)
    {
        if (position >= _namesByPosition.Length || reader.ValueIsEscaped || reader.ValueSpan.Length > MaxCachedNameLength)
            return reader.GetString()!;
        return _namesByPosition[position] is { } name && Ascii.Equals(reader.ValueSpan, name) ? name : _namesByPosition[position] = reader.GetString()!;
    }
}
