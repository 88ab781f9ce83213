using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Barnabas.Client.Serialization;

/// <summary>
/// Values for <see cref="JsonSerializerOptions.Encoder"/> that escape strings as Java applications do. Records are partitioned by the bytes of their key,
/// so JSON keys from different applications match only if they are escaped alike. The output is not safe to embed in HTML.
/// </summary>
public static class JsonEncoders
{
    /// <summary>
    /// Escapes like <c>ObjectMapper.writeValueAsBytes</c> of Jackson 2: quotation marks, backslashes, control characters, and characters above U+FFFF.
    /// </summary>
    public static JavaScriptEncoder Jackson { get; } = new JacksonEncoder(escapesSurrogatePairs: true);

    /// <summary>Escapes only what JSON requires, like <c>ObjectMapper.writeValueAsString</c>: characters above U+FFFF, such as emoji, stay UTF-8.</summary>
    public static JavaScriptEncoder Minimal { get; } = new JacksonEncoder(escapesSurrogatePairs: false);

    private sealed class JacksonEncoder(bool escapesSurrogatePairs) : JavaScriptEncoder
    {
        public override int MaxOutputCharactersPerInputCharacter => @"\uD83D\uDE00".Length;

        public override bool WillEncode(int unicodeScalar) => unicodeScalar is < ' ' or '"' or '\\' || (escapesSurrogatePairs && unicodeScalar > char.MaxValue);

        public override unsafe int FindFirstCharacterToEncode(char* text, int textLength)
        {
            var characters = new ReadOnlySpan<char>(text, textLength);
            for (var index = 0; index < characters.Length; index++)
            {
                // The base class decides on a surrogate by its whole code point, and replaces an unpaired one.
                if (WillEncode(characters[index]) || char.IsSurrogate(characters[index]))
                    return index;
            }

            return -1;
        }

        public override unsafe bool TryEncodeUnicodeScalar(int unicodeScalar, char* buffer, int bufferLength, out int numberOfCharactersWritten)
        {
            var escaped = unicodeScalar switch
            {
                '"' => "\\\"",
                '\\' => @"\\",
                '\b' => @"\b",
                '\f' => @"\f",
                '\n' => @"\n",
                '\r' => @"\r",
                '\t' => @"\t",
                _ => string.Concat(new Rune(unicodeScalar).ToString().Select(unit => @"\u" + ((int)unit).ToString("X4", CultureInfo.InvariantCulture))),
            };
            var fits = escaped.TryCopyTo(new Span<char>(buffer, bufferLength));
            numberOfCharactersWritten = fits ? escaped.Length : 0;
            return fits;
        }
    }
}
