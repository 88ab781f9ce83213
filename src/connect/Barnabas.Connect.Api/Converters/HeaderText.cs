using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Converters;

/// <summary>Formats header values like Kafka Connect's <c>Values</c>. A header that <c>SimpleHeaderConverter</c> has read gets its original text.</summary>
[Experimental(Experiments.ConnectorHooks)]
public static class HeaderText
{
    /// <summary>Formats a value.</summary>
    public static string Of(object value)
    {
        if (value is not (DateTime or Struct or IReadOnlyList<object?> or IReadOnlyDictionary<object, object?>))
            return ValueText.Of(value);
        var text = new StringBuilder();
        Append(text, value);
        return text.ToString();
    }

    private static void Append(StringBuilder text, object? value)
    {
        switch (value)
        {
            case null:
                text.Append("null");
                break;
            case string quoted:
                text.Append('"').Append(quoted.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)).Append('"');
                break;
            case byte[] bytes:
                Append(text, Convert.ToBase64String(bytes));
                break;
            case DateTime instant:
                text.Append(DateText(instant));
                break;
            case IReadOnlyDictionary<object, object?> map:
                AppendEntries(text, map);
                break;
            case Struct fields:
                AppendEntries(text, fields.Schema.Fields.Select(field => KeyValuePair.Create((object)field.Name, fields.Get(field))));
                break;
            case IReadOnlyList<object?> list:
                text.Append('[');
                for (var i = 0; i < list.Count; i++)
                {
                    if (i > 0)
                        text.Append(',');
                    Append(text, list[i]);
                }

                text.Append(']');
                break;
            default:
                text.Append(ValueText.Of(value));
                break;
        }
    }

    private static void AppendEntries(StringBuilder text, IEnumerable<KeyValuePair<object, object?>> entries)
    {
        text.Append('{');
        foreach (var (index, (key, entry)) in entries.Index())
        {
            if (index > 0)
                text.Append(',');
            Append(text, key);
            text.Append(':');
            Append(text, entry);
        }
        text.Append('}');
    }

    private static string DateText(DateTime instant) =>
        instant.TimeOfDay == TimeSpan.Zero ? instant.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)
        : instant.Date == DateTime.UnixEpoch ? instant.ToString("HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
        : instant.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
