using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>JSON Schema's definitions of the types and the equality of values.</summary>
internal static class JsonValues
{
    public static bool HasType(JsonElement data, IReadOnlySet<string> types) =>
        data.ValueKind switch
        {
            JsonValueKind.Number => types.Contains("number") || (types.Contains("integer") && (data.TryGetInt64(out _) || ExactNumber.Of(data).IsInteger)),
            JsonValueKind.True or JsonValueKind.False => types.Contains("boolean"),
            JsonValueKind.String => types.Contains("string"),
            JsonValueKind.Array => types.Contains("array"),
            JsonValueKind.Object => types.Contains("object"),
            _ => types.Contains("null"),
        };

    /// <summary>The length of a value's text in bytes.</summary>
    public static int SizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;

    /// <summary>A string that is the same for equal values, regardless of key order and of the spelling of numbers.</summary>
    public static string KeyOf(JsonElement value) => Append(new(), value).ToString();

    private static StringBuilder Append(StringBuilder key, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => AppendString(key, value.GetString()!),
            JsonValueKind.Number when ExactNumber.Of(value) is var number => key.Append(
                CultureInfo.InvariantCulture,
                $"{number.Significand}e{number.Exponent},"
            ),
            JsonValueKind.Array => value.EnumerateArray().Aggregate(key.Append('['), Append).Append(']'),
            JsonValueKind.Object => value
                .EnumerateObject()
                .OrderBy(member => member.Name, StringComparer.Ordinal)
                .Aggregate(key.Append('{'), (text, member) => Append(AppendString(text, member.Name), member.Value))
                .Append('}'),
            _ => key.Append(value.GetRawText()),
        };

    private static StringBuilder AppendString(StringBuilder key, string text) => key.Append(text.Length).Append(':').Append(text);
}
