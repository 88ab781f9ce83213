using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Http.Source;

/// <summary>
/// Detects a response's encoding from, in order: the byte order mark, the Content-Type, the XML declaration, and alternating zero bytes (legacy UTF-16 JSON).
/// UTF-8 and undetected encodings are read with <see cref="LenientUtf8"/>.
/// </summary>
internal static partial class ResponseEncoding
{
    /// <summary>Converts a response body to UTF-8 without a BOM.</summary>
    /// <exception cref="DataException">The declared encoding is not supported.</exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> body, string? charset)
    {
        var (encoding, markLength) = EncodingOf(body.Span, charset);
        body = body[markLength..];
        if (encoding is null && Utf8.IsValid(body.Span))
            return body;
        return Encoding.UTF8.GetBytes(encoding is null ? LenientUtf8.Decode(body.Span, out _) : encoding.GetString(body.Span));
    }

    // Null for UTF-8.
    private static (Encoding? Encoding, int MarkLength) EncodingOf(ReadOnlySpan<byte> body, string? charset) =>
        body switch
        {
            [0xEF, 0xBB, 0xBF, ..] => (null, 3),
            [0xFF, 0xFE, 0, 0, ..] => (Encoding.UTF32, 4),
            [0xFF, 0xFE, ..] => (Encoding.Unicode, 2),
            [0xFE, 0xFF, ..] => (Encoding.BigEndianUnicode, 2),
            _ when charset is { Length: > 0 } => (Named(charset), 0),
            [not 0, 0, not 0, 0, ..] => (Encoding.Unicode, 0),
            [0, not 0, 0, not 0, ..] => (Encoding.BigEndianUnicode, 0),
            [(byte)'<', (byte)'?', ..] when Declaration().Match(Encoding.Latin1.GetString(body[..Math.Min(body.Length, 200)])) is { Success: true } declared =>
                (Named(declared.Groups[1].Value), 0),
            _ => (null, 0),
        };

    private static Encoding? Named(string name)
    {
        switch (name.ToUpperInvariant())
        {
            case "UTF-8" or "UTF8" or "US-ASCII" or "ASCII":
                return null;
            // Like browsers, treat Latin-1 as Windows-1252.
            case "ISO-8859-1" or "LATIN1" or "WINDOWS-1252":
                return CodePagesEncodingProvider.Instance.GetEncoding(1252);
        }

        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name);
        }
        catch (ArgumentException error)
        {
            throw new DataException($"the response has the unsupported encoding '{name}'", error);
        }
    }

    [GeneratedRegex("""^<\?xml[^>]*?\sencoding\s*=\s*["']([A-Za-z0-9._:-]+)["']""", RegexOptions.CultureInvariant)]
    private static partial Regex Declaration();
}
