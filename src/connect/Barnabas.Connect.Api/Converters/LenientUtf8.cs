using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Barnabas.Connect.Converters;

/// <summary>Decodes UTF-8 text, falling back to Windows-1252 (a superset of Latin-1) for invalid bytes.</summary>
public static class LenientUtf8
{
    // The Windows-1252 characters 0x80 to 0x9F. All other bytes map to the same Unicode code point.
    private const string Windows =
        "\u20AC\u0081\u201A\u0192\u201E\u2026\u2020\u2021\u02C6\u2030\u0160\u2039\u0152\u008D\u017D\u008F\u0090\u2018\u2019\u201C\u201D\u2022\u2013\u2014\u02DC\u2122\u0161\u203A\u0153\u009D\u017E\u0178";

    /// <summary>Decodes the bytes and reports whether they were all valid UTF-8.</summary>
    public static string Decode(ReadOnlySpan<byte> bytes, out bool isClean)
    {
        isClean = Utf8.IsValid(bytes);
        if (isClean)
            return Encoding.UTF8.GetString(bytes);
        var text = new StringBuilder(bytes.Length);
        while (bytes.Length > 0)
        {
            if (Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done)
                text.Append(rune);
            else
                foreach (var single in bytes[..length])
                    text.Append(single is >= 0x80 and < 0xA0 ? Windows[single - 0x80] : (char)single);
            bytes = bytes[length..];
        }

        return text.ToString();
    }
}
