using System.Text;

namespace Barnabas.Configuration;

/// <summary>Decodes the text that users supply. A byte order mark overrides the declared encoding, and the default is UTF-8. No byte is replaced.</summary>
public static class TextInput
{
    /// <summary>The size of the longest byte order mark.</summary>
    public const int MaxMarkBytes = 4;

    /// <summary>UTF-8 that throws for invalid bytes.</summary>
    public static Encoding Utf8 { get; } = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Reads a whole file.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="ConfigException">It cannot be decoded; the message names it.</exception>
    public static string ReadFile(string path, Encoding? declared = null) => DecodeFile(path, File.ReadAllBytes(path), declared);

    /// <summary>Decodes text, without its byte order mark.</summary>
    /// <param name="bytes">The text.</param>
    /// <param name="declared">The encoding that the source declares, which must throw for invalid bytes.</param>
    /// <exception cref="DecoderFallbackException">The bytes cannot be decoded. The message completes "The text is".</exception>
    public static string Decode(ReadOnlySpan<byte> bytes, Encoding? declared = null)
    {
        var marked = FindMarkedEncoding(bytes);
        if ((marked ?? declared) is null && bytes.Contains((byte)0))
            throw new DecoderFallbackException("binary, or UTF-16 without a byte order mark");
        var encoding = marked ?? declared ?? Utf8;
        try
        {
            return encoding.GetString(bytes[(marked?.Preamble.Length ?? 0)..]);
        }
        catch (DecoderFallbackException error)
        {
            throw new DecoderFallbackException($"not valid {encoding.WebName.ToUpperInvariant()}", error);
        }
    }

    /// <summary>Returns the encoding whose preamble starts a text, or null. Unlike the one that StreamReader selects, it throws for invalid bytes.</summary>
    public static Encoding? FindMarkedEncoding(ReadOnlySpan<byte> head)
    {
        var mark = new MemoryStream(head[..Math.Min(head.Length, MaxMarkBytes)].ToArray());
        using var reader = new StreamReader(mark, Encoding.Latin1, detectEncodingFromByteOrderMarks: true);
        _ = reader.Peek();
        return reader.CurrentEncoding.Preamble.IsEmpty
            ? null
            : Encoding.GetEncoding(reader.CurrentEncoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
    }

    internal static string DecodeFile(string path, byte[] bytes, Encoding? declared)
    {
        try
        {
            return Decode(bytes, declared);
        }
        catch (DecoderFallbackException error)
        {
            throw new ConfigException($"{path} is {error.Message}: save it as UTF-8 and try again");
        }
    }
}
