using System.Globalization;
using Barnabas.Protocol;

namespace Barnabas.Connect.Converters;

/// <summary>Formats values like Java's <c>toString</c>, for the string converter. Unlike in Java, a time keeps its milliseconds.</summary>
public static class ValueText
{
    /// <summary>Formats a non-null value.</summary>
    public static string Of(object value) =>
        value switch
        {
            string text => text,
            byte[] bytes => Convert.ToBase64String(bytes),
            bool flag => flag ? "true" : "false",
            double number => JavaDouble.ToText(number),
            float number => JavaDouble.ToText(number),
            DateTime instant => instant.ToString(
                instant.Millisecond == 0 ? "ddd MMM dd HH:mm:ss 'UTC' yyyy" : "ddd MMM dd HH:mm:ss.fff 'UTC' yyyy",
                CultureInfo.InvariantCulture
            ),
            IReadOnlyDictionary<object, object?> map => "{"
                + string.Join(", ", map.Select(pair => Of(pair.Key) + "=" + (pair.Value is null ? "null" : Of(pair.Value))))
                + "}",
            IReadOnlyList<object?> list => "[" + string.Join(", ", list.Select(element => element is null ? "null" : Of(element))) + "]",
            IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
            _ => value.ToString()!,
        };
}
