using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Http.Source;

/// <summary>
/// Detects a response's encoding from, in order: the byte order mark, the Content-Type, the XML declaration, and alternating zero bytes (legacy UTF-16 JSON).
/// The default is UTF-8.
/// </summary>
internal static partial class ResponseEncoding
{
    /// <summary>Converts a response body to UTF-8 without a BOM.</summary>
    /// <exception cref="DataException">The declared encoding is not supported, or the body is not valid in it.</exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> body, string? charset)
    {
        var (name, markLength) = EncodingOf(body.Span, charset);
        var encoding = Named(name);
        body = body[markLength..];
        if (encoding == StrictText.Utf8 && Utf8.IsValid(body.Span))
            return body;
        return Encoding.UTF8.GetBytes(StrictText.Decode(encoding, body.Span, "the response", $"Set {HttpSourceConfig.EncodingKey} to its character set"));
    }

    private static (string Name, int MarkLength) EncodingOf(ReadOnlySpan<byte> body, string? charset) =>
        body switch
        {
            [0xEF, 0xBB, 0xBF, ..] => ("UTF-8", 3),
            [0xFF, 0xFE, 0, 0, ..] => ("UTF-32", 4),
            [0xFF, 0xFE, ..] => ("UTF-16LE", 2),
            [0xFE, 0xFF, ..] => ("UTF-16BE", 2),
            _ when charset is { Length: > 0 } => (charset, 0),
            [not 0, 0, not 0, 0, ..] => ("UTF-16LE", 0),
            [0, not 0, 0, not 0, ..] => ("UTF-16BE", 0),
            [(byte)'<', (byte)'?', ..] when Declaration().Match(Encoding.Latin1.GetString(body[..Math.Min(body.Length, 200)])) is { Success: true } declared =>
                (declared.Groups[1].Value, 0),
            _ => ("UTF-8", 0),
        };

    // Servers declare these names for their supersets, which browsers accept too.
    private static Encoding Named(string name) =>
        StrictText.Find(
            name.ToUpperInvariant() switch
            {
                "US-ASCII" or "ASCII" => "UTF-8",
                "ISO-8859-1" or "LATIN1" => "windows-1252",
                "EUC-KR" => "CP949",
                _ => name,
            }
        ) ?? throw new DataException($"the response has the unsupported encoding '{name}'");

    [GeneratedRegex("""^<\?xml[^>]*?\sencoding\s*=\s*["']([A-Za-z0-9._:-]+)["']""", RegexOptions.CultureInvariant)]
    private static partial Regex Declaration();
}
