using System.Text.RegularExpressions;
using System.Text.Unicode;
using System.Web;
using Microsoft.AspNetCore.WebUtilities;

namespace Barnabas.Web.Rest;

/// <summary>Decodes URL paths and query strings.</summary>
internal static partial class UrlText
{
    [GeneratedRegex("%(?![0-9A-Fa-f]{2})")]
    private static partial Regex StrayPercentSign { get; }

    /// <summary>Splits a path and decodes each segment separately, so that any name can be addressed. Ignores a trailing slash.</summary>
    /// <exception cref="HttpException">The path has invalid encoding or an empty segment (400).</exception>
    public static List<string> Path(string path)
    {
        var parts = Validate(path).Split('/');
        var segments = new List<string>();
        for (var i = 1; i < parts.Length; i++)
        {
            if (parts[i].Length > 0)
                segments.Add(Uri.UnescapeDataString(parts[i]));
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
        foreach (var pair in new QueryStringEnumerable(Validate(query)))
            pairs.Add(new(pair.DecodeName().ToString(), pair.DecodeValue().ToString()));
        return pairs;
    }

    // The decoders keep an invalid escape as it is, which would give a name two spellings.
    private static string Validate(string text) =>
        !text.Contains('%', StringComparison.Ordinal) ? text
        : StrayPercentSign.IsMatch(text) ? throw new HttpException(400, "A percent sign is not followed by two hexadecimal digits.")
        : Utf8.IsValid(HttpUtility.UrlDecodeToBytes(text)) ? text
        : throw new HttpException(400, "The path or query is not valid UTF-8.");
}
