using System.Globalization;
using System.Text;

namespace Barnabas.Web.Rest;

/// <summary>Decodes URL paths and query strings.</summary>
internal static class UrlText
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Splits a path and decodes each segment separately, so that any name can be addressed. Ignores a trailing slash.</summary>
    /// <exception cref="HttpException">The path has invalid encoding or an empty segment (400).</exception>
    public static List<string> Path(string path)
    {
        var parts = path.Split('/');
        var segments = new List<string>();
        for (var i = 1; i < parts.Length; i++)
        {
            if (parts[i].Length > 0)
                segments.Add(Decode(parts[i]));
            else if (i < parts.Length - 1)
                throw new HttpException(400, "Ambiguous URI empty segment");
        }

        return segments;
    }

    /// <summary>Decodes a query string into names and values.</summary>
    /// <exception cref="HttpException">The query has invalid encoding (400).</exception>
    public static List<KeyValuePair<string, string>> Query(string query)
    {
        var pairs = new List<KeyValuePair<string, string>>();
        foreach (var part in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var at = part.IndexOf('=', StringComparison.Ordinal);
            pairs.Add(KeyValuePair.Create(Decode((at < 0 ? part : part[..at]).Replace('+', ' ')), at < 0 ? "" : Decode(part[(at + 1)..].Replace('+', ' '))));
        }

        return pairs;
    }

    private static string Decode(string text)
    {
        if (!text.Contains('%', StringComparison.Ordinal) && Ascii.IsValid(text))
            return text;
        var bytes = new byte[text.Length];
        var length = 0;
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '%')
                bytes[length++] = (byte)text[i];
            else if (
                byte.TryParse(text.AsSpan(i + 1, Math.Min(2, text.Length - i - 1)), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code)
                && i + 2 < text.Length
            )
            {
                bytes[length++] = code;
                i += 2;
            }
            else
                throw new HttpException(400, "A percent sign is not followed by two hexadecimal digits.");
        }

        try
        {
            return Strict.GetString(bytes, 0, length);
        }
        catch (DecoderFallbackException)
        {
            throw new HttpException(400, "The path or query is not valid UTF-8.");
        }
    }
}
