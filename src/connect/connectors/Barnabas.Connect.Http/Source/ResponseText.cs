using System.Text;
using System.Text.Unicode;
using Barnabas.Configuration;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Http.Source;

/// <summary>Decodes a response with its character set.</summary>
internal static class ResponseText
{
    /// <summary>Converts a response body to UTF-8 without a byte order mark.</summary>
    /// <exception cref="DataException">The declared encoding is not supported, or the body is not valid in it.</exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> body, string? charset)
    {
        var declared = string.IsNullOrEmpty(charset) ? null : Find(charset);
        // A large response that needs no conversion is not copied.
        if (declared is null or UTF8Encoding && Utf8.IsValid(body.Span) && !body.Span.Contains((byte)0) && !body.Span.StartsWith(Encoding.UTF8.Preamble))
            return body;
        try
        {
            return Encoding.UTF8.GetBytes(TextInput.Decode(body.Span, declared));
        }
        catch (DecoderFallbackException error)
        {
            throw new DataException($"the response is {error.Message}. Set {HttpSourceConfig.EncodingKey} to its character set", error);
        }
    }

    // Servers declare these names for their supersets, which browsers accept too.
    private static Encoding Find(string name) =>
        StrictText.Find(
            name.ToUpperInvariant() switch
            {
                "US-ASCII" or "ASCII" => "UTF-8",
                "ISO-8859-1" or "LATIN1" => "windows-1252",
                "EUC-KR" => "CP949",
                _ => name,
            }
        ) ?? throw new DataException($"the response has the unsupported encoding '{name}'");
}
