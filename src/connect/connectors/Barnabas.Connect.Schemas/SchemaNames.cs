using System.Globalization;
using System.Text;

namespace Barnabas.Connect.Schemas;

/// <summary>Implements <c>scrub.invalid.names</c>.</summary>
internal static class SchemaNames
{
    /// <summary>
    /// Returns the name that Confluent's converters use: the form-encoded name with underscores for its punctuation, after an <c>x</c> if it starts with
    /// an invalid character. A valid name is unchanged.
    /// </summary>
    public static string Scrub(string name)
    {
        var scrubbed = new StringBuilder(name.Length > 0 && (char.IsAsciiLetter(name[0]) || name[0] == '_') ? "" : "x");
        foreach (var code in Encoding.UTF8.GetBytes(name))
        {
            if (char.IsAsciiLetterOrDigit((char)code))
                scrubbed.Append((char)code);
            else if ("_-.* "u8.Contains(code))
                scrubbed.Append('_');
            else
                scrubbed.Append(CultureInfo.InvariantCulture, $"_{code:X2}");
        }

        return scrubbed.ToString();
    }
}
