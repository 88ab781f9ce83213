using System.Text;
using System.Text.Unicode;

namespace Barnabas.Configuration;

/// <summary>
/// Decodes text using its byte order mark, if any. Otherwise uses UTF-8 if valid, falling back to ISO-8859-1, the encoding of Java properties files and older
/// editors.
/// </summary>
public static class TextDecoder
{
    /// <summary>Reads a whole file.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="ConfigException">It is not text; the message names it.</exception>
    public static string ReadFile(string path)
    {
        var bytes = File.ReadAllBytes(path);
        var text = Decode(bytes);
        return text.Contains('\0', StringComparison.Ordinal)
            ? throw new ConfigException($"{path} is not text, or UTF-16 without a byte-order mark: save it as UTF-8.")
            : text;
    }

    /// <summary>Decodes bytes, stripping any byte order mark.</summary>
    public static string Decode(ReadOnlySpan<byte> bytes) =>
        bytes switch
        {
            [0xEF, 0xBB, 0xBF, .. var rest] => Encoding.UTF8.GetString(rest),
            [0xFF, 0xFE, 0, 0, .. var rest] => Encoding.UTF32.GetString(rest),
            [0xFF, 0xFE, .. var rest] => Encoding.Unicode.GetString(rest),
            [0xFE, 0xFF, .. var rest] => Encoding.BigEndianUnicode.GetString(rest),
            _ => (Utf8.IsValid(bytes) ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes),
        };
}
