using System.Text;
using Barnabas.Configuration;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Errors;

namespace Barnabas.Connect.File;

/// <summary>The encoding of a file's lines. Immutable.</summary>
internal sealed class LineText
{
    private const int LittleEndianCodePage = 1200;
    private const int BigEndianCodePage = 1201;

    private LineText(Encoding encoding, int markLength) =>
        (Encoding, Width, MarkLength) = (encoding, encoding.CodePage is LittleEndianCodePage or BigEndianCodePage ? 2 : 1, markLength);

    /// <summary>UTF-8 without a BOM.</summary>
    public static LineText Standard { get; } = new(StrictText.Utf8, 0);

    /// <summary>Throws for invalid bytes.</summary>
    public Encoding Encoding { get; }

    /// <summary>The size of a line feed in bytes.</summary>
    public int Width { get; }

    /// <summary>The size of the BOM, which is not part of the first line.</summary>
    public int MarkLength { get; }

    public bool IsBigEndian => Encoding.CodePage == BigEndianCodePage;

    /// <exception cref="ConfigException">The encoding is unknown, or its lines cannot be split.</exception>
    public static LineText Parse(string key, string name) =>
        new LineText(StrictText.Parse(key, name), 0) is var text && (text.Width == 2 || text.Encoding.GetBytes("\r\n") is [(byte)'\r', (byte)'\n'])
            ? text
            : throw new ConfigException(key, name, "must be UTF-16, or have the line terminators of ASCII");

    /// <summary>Returns the encoding that a file's byte order mark declares, or this one if its first bytes are not a mark.</summary>
    /// <exception cref="ConnectException">The file is UTF-32.</exception>
    public LineText For(ReadOnlySpan<byte> head) =>
        TextInput.FindMarkedEncoding(head) switch
        {
            null => this,
            UTF32Encoding => throw new ConnectException("The file is UTF-32, which is not supported. Convert it to UTF-8."),
            var marked => new(marked, marked.Preamble.Length),
        };
}
