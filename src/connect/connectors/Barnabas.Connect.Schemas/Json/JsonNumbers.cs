using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>Decides whether Connect's numeric types can hold a JSON number, which may have any number of digits.</summary>
internal static class JsonNumbers
{
    public const string AllowRoundingKey = "allow.number.rounding";

    /// <summary>Returns null if the value is not a 64-bit integer. JSON Schema counts 1.0 as an integer.</summary>
    public static long? AsInteger(JsonElement json) =>
        json.ValueKind != JsonValueKind.Number ? null
        : json.TryGetInt64(out var integer) ? integer
        : ExactNumber.TryParse(json.GetRawText(), out var number) ? number.ToInt64()
        : null;

    /// <summary>Returns null if the number is out of range, or has digits that the type does not retain.</summary>
    public static object? AsFloatingPoint(SchemaType type, JsonElement json, bool allowsRounding) =>
        type == SchemaType.Float32 ? (object?)Parse<float>(json, allowsRounding) : Parse<double>(json, allowsRounding);

    /// <summary>Checks the numbers of a schemaless value, each of which is read as an int64 or a float64.</summary>
    public static void CheckSchemaless(JsonElement json, bool allowsRounding)
    {
        var children = json.ValueKind switch
        {
            JsonValueKind.Object => json.EnumerateObject().Select(member => member.Value),
            JsonValueKind.Array => json.EnumerateArray(),
            JsonValueKind.Number when !json.TryGetInt64(out _) && Parse<double>(json, allowsRounding) is null => throw Inexact(SchemaType.Float64),
            _ => [],
        };
        foreach (var child in children)
            CheckSchemaless(child, allowsRounding);
    }

    public static DataException Inexact(SchemaType type) =>
        new($"The number exceeds the range or precision of {SchemaTypes.NameOf(type)}. To round extra digits, set the converter's {AllowRoundingKey}=true.");

    private static T? Parse<T>(JsonElement json, bool allowsRounding)
        where T : struct, IFloatingPoint<T>
    {
        var text = JsonMarshal.GetRawUtf8Value(json);
        var value = T.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
        return (allowsRounding ? T.IsFinite(value) : JsonNumber.IsExact(value, text)) ? value : null;
    }
}
