using System.Text;

namespace Barnabas.Web.Rest;

/// <summary>Decodes JSON request bodies in UTF-8, UTF-16 or UTF-32, with or without a byte order mark.</summary>
internal static class BodyText
{
    /// <summary>Converts the body to UTF-8 without a byte order mark.</summary>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> body)
    {
        var bytes = body.Span;
        if (bytes.StartsWith(Encoding.UTF8.Preamble))
            return body[Encoding.UTF8.Preamble.Length..];
        if (EncodingOf(bytes) is not { } encoding)
            return body;
        var text = encoding.GetString(bytes);
        return Encoding.UTF8.GetBytes(text[0] == '\uFEFF' ? text[1..] : text);
    }

    // JSON starts with an ASCII character or a byte order mark, so the positions of the zero bytes identify the encoding.
    private static Encoding? EncodingOf(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < 4)
            return null;
        return (bytes[0], bytes[1], bytes[2], bytes[3]) switch
        {
            (0xFF, 0xFE, 0, 0) or (> 0, 0, 0, 0) => Encoding.UTF32,
            (0, 0, 0xFE, 0xFF) or (0, 0, 0, > 0) => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
            (0xFF, 0xFE, _, _) or (> 0, 0, _, _) => Encoding.Unicode,
            (0xFE, 0xFF, _, _) or (0, > 0, _, _) => Encoding.BigEndianUnicode,
            _ => null,
        };
    }
}
