using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Barnabas.Protocol;

namespace Barnabas.Connect.Json;

/// <summary>
/// Writes JSON without white space, byte for byte as Kafka Connect's JSON library does: only quotes, backslashes,
/// control characters and surrogates are escaped. Reused by one owner; not thread-safe.
/// </summary>
[Experimental(Experiments.ConnectorHooks)]
public sealed class JsonText
{
    private const int MaxNumberLength = 32;
    private const int InitialBytes = 512;

    private byte[] _buffer = new byte[InitialBytes];
    private int _length;
    private bool _needsComma;

    /// <summary>The UTF-8 text so far, which is valid until the next write or reset.</summary>
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, _length);

    /// <summary>Discards the text, so that the writer can be reused.</summary>
    public void Reset()
    {
        _length = 0;
        _needsComma = false;
    }

    /// <summary>Discards the text, and releases the buffer if it has grown above a size.</summary>
    public void Trim(long maxBytes)
    {
        Reset();
        if (_buffer.Length > maxBytes)
            _buffer = new byte[InitialBytes];
    }

    /// <summary>Starts an object.</summary>
    public void BeginObject() => Begin((byte)'{');

    /// <summary>Ends an object.</summary>
    public void EndObject() => End((byte)'}');

    /// <summary>Starts an array.</summary>
    public void BeginArray() => Begin((byte)'[');

    /// <summary>Ends an array.</summary>
    public void EndArray() => End((byte)']');

    /// <summary>Writes a property name.</summary>
    public void Name(string name)
    {
        Separate();
        Quote(name);
        Byte((byte)':');
        _needsComma = false;
    }

    /// <summary>Writes a property name that is already quoted, escaped and followed by a colon.</summary>
    internal void RawName(ReadOnlySpan<byte> name)
    {
        Raw(name);
        _needsComma = false;
    }

    /// <summary>Writes null.</summary>
    public void Null() => Raw("null"u8);

    internal void Boolean(bool value) => Raw(value ? "true"u8 : "false"u8);

    /// <summary>Writes an integer.</summary>
    public void Number(long value)
    {
        Separate();
        Utf8Formatter.TryFormat(value, Reserve(20), out var count);
        _length += count;
    }

    /// <summary>Writes a finite number in the format of Java's <c>Double.toString</c>.</summary>
    public void Number(double value)
    {
        if (Math.Abs(value) is < 0.001 or >= 10_000_000)
        {
            Ascii(JavaDouble.ToText(value));
            return;
        }

        Shortest(value);
    }

    /// <summary>Writes a finite number in the format of Java's <c>Float.toString</c>.</summary>
    public void Number(float value)
    {
        if (Math.Abs(value) is < 0.001f or >= 10_000_000)
        {
            Ascii(JavaDouble.ToText(value));
            return;
        }

        Shortest(value);
    }

    /// <summary>Writes a string.</summary>
    public void Text(string value)
    {
        Separate();
        Quote(value);
    }

    internal void Base64(ReadOnlySpan<byte> bytes)
    {
        Separate();
        Byte((byte)'"');
        System.Buffers.Text.Base64.EncodeToUtf8(bytes, Reserve(System.Buffers.Text.Base64.GetMaxEncodedToUtf8Length(bytes.Length)), out _, out var count);
        _length += count;
        Byte((byte)'"');
    }

    /// <summary>Writes a value that is already encoded as JSON.</summary>
    public void Raw(ReadOnlySpan<byte> json)
    {
        var target = Reserve(json.Length + 1);
        var start = _needsComma ? 1 : 0;
        target[0] = (byte)',';
        json.CopyTo(target[start..]);
        _length += start + json.Length;
        _needsComma = true;
    }

    // Between 0.001 and ten million, Java and .NET both print the shortest digits without an exponent. Java also appends ".0" to integers.
    private void Shortest<T>(T value)
        where T : IUtf8SpanFormattable
    {
        Separate();
        var digits = Reserve(MaxNumberLength);
        value.TryFormat(digits, out var count, "R", CultureInfo.InvariantCulture);
        var isWhole = !digits[..count].Contains((byte)'.');
        _length += count;
        if (isWhole)
            Append(".0"u8);
    }

    private void Ascii(string text)
    {
        Separate();
        _length += Encoding.ASCII.GetBytes(text, Reserve(text.Length));
    }

    private void Begin(byte bracket)
    {
        Separate();
        Byte(bracket);
        _needsComma = false;
    }

    private void End(byte bracket)
    {
        Byte(bracket);
        _needsComma = true;
    }

    private void Separate()
    {
        if (_needsComma)
            Byte((byte)',');
        _needsComma = true;
    }

    private void Byte(byte value)
    {
        Reserve(1)[0] = value;
        _length++;
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        _length += bytes.Length;
    }

    // Returns the free part of the buffer, which has at least the given length.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Reserve(int count)
    {
        if (_buffer.Length - _length < count)
            Grow(count);
        return _buffer.AsSpan(_length);
    }

    private void Grow(int count) => Array.Resize(ref _buffer, Math.Max(checked(_length + count), (int)Math.Min(2L * _buffer.Length, Array.MaxLength)));

    // Kafka Connect's JSON library escapes both halves of a surrogate pair.
    private static readonly SearchValues<char> Escaped = SearchValues.Create([
        .. Enumerable.Range(0, 32).Concat(Enumerable.Range(0xD800, 0x800)).Select(code => (char)code),
        '"',
        '\\',
    ]);

    private static readonly SearchValues<char> PlainAscii = SearchValues.Create([.. Enumerable.Range(' ', 96).Select(code => (char)code).Except(['"', '\\'])]);

    private void Quote(ReadOnlySpan<char> text)
    {
        if (!text.ContainsAnyExcept(PlainAscii))
        {
            var quoted = Reserve(text.Length + 2);
            System.Text.Ascii.FromUtf16(text, quoted[1..], out _);
            quoted[0] = quoted[text.Length + 1] = (byte)'"';
            _length += text.Length + 2;
            return;
        }

        Byte((byte)'"');
        while (text.IndexOfAny(Escaped) is >= 0 and var at)
        {
            Plain(text[..at]);
            Escape(text[at]);
            text = text[(at + 1)..];
        }

        Plain(text);
        Byte((byte)'"');
    }

    private void Plain(ReadOnlySpan<char> text)
    {
        if (text.IsEmpty)
            return;
        _length += Encoding.UTF8.GetBytes(text, Reserve(Encoding.UTF8.GetMaxByteCount(text.Length)));
    }

    private void Escape(char character)
    {
        var letter = character switch
        {
            '"' => '"',
            '\\' => '\\',
            '\b' => 'b',
            '\t' => 't',
            '\n' => 'n',
            '\f' => 'f',
            '\r' => 'r',
            _ => '\0',
        };
        if (letter != '\0')
            Append([(byte)'\\', (byte)letter]);
        else
            Append(Encoding.ASCII.GetBytes($"\\u{(int)character:X4}"));
    }
}
