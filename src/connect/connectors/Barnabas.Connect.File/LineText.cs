using System.Text;
using Barnabas.Connect.Converters;

namespace Barnabas.Connect.File;

/// <summary>Decodes a file according to its byte order mark, or with <see cref="LenientUtf8"/> if it has none. Immutable.</summary>
internal sealed class LineText
{
    private readonly Encoding _encoding;

    private LineText(Encoding encoding, int width, int markLength) => (_encoding, Width, MarkLength) = (encoding, width, markLength);

    /// <summary>UTF-8 without a BOM.</summary>
    public static LineText Standard { get; } = new(Encoding.UTF8, 1, 0);

    /// <summary>The size of a line feed in bytes.</summary>
    public int Width { get; }

    /// <summary>The size of the BOM, which is not part of the first line.</summary>
    public int MarkLength { get; }

    public bool IsBigEndian => _encoding == Encoding.BigEndianUnicode;

    /// <summary>Detects the encoding from a file's first bytes.</summary>
    public static LineText Of(ReadOnlySpan<byte> head) =>
        head switch
        {
            [0xEF, 0xBB, 0xBF, ..] => new(Encoding.UTF8, 1, 3),
            [0xFF, 0xFE, ..] => new(Encoding.Unicode, 2, 2),
            [0xFE, 0xFF, ..] => new(Encoding.BigEndianUnicode, 2, 2),
            _ => Standard,
        };

    /// <summary>Decodes a line and reports whether all its bytes were valid.</summary>
    public string Decode(ReadOnlySpan<byte> line, out bool isClean)
    {
        if (Width == 1)
            return LenientUtf8.Decode(line, out isClean);
        isClean = true;
        return _encoding.GetString(line);
    }
}
