namespace Confluent.Kafka;

/// <summary>Formatting helpers for the ToString methods of results.</summary>
internal static class Describe
{
    /// <summary>Quotes a value. Null is written without quotes.</summary>
    public static string Quoted(object value) => value is null ? "null" : $"\"{value}\"";

    /// <summary>Joins values with commas.</summary>
    public static string List<T>(IEnumerable<T> values) => string.Join(", ", values ?? []);

    /// <summary>Quotes values and joins them with commas.</summary>
    public static string QuotedList<T>(IEnumerable<T> values) => string.Join(", ", (values ?? []).Select(value => Quoted(value)));

    /// <summary>Formats a JSON boolean.</summary>
    public static string Boolean(bool value) => value ? "true" : "false";
}
