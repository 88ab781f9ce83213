using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Converters;

/// <summary>Encodings that reject the bytes and characters which they cannot convert. Replacing them would change values and merge keys.</summary>
[Experimental(Experiments.ConnectorHooks)]
public static partial class StrictText
{
    /// <summary>UTF-8.</summary>
    public static Encoding Utf8 { get; } = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    // Java's names for code pages, of which .NET knows only some.
    [GeneratedRegex(@"^(?:cp|ms|(?:x-)?windows-)([0-9]{3,4})$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex CodePage { get; }

    /// <summary>Returns the encoding with a name such as <c>UTF-8</c>, <c>EUC-KR</c> or <c>CP949</c>, or null if there is none.</summary>
    public static Encoding? Find(string name)
    {
        if (name.ToUpperInvariant() is "UTF-8" or "UTF8")
            return Utf8;
        var (pages, encoder, decoder) = (CodePagesEncodingProvider.Instance, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        try
        {
            return CodePage.Match(name) is { Success: true } page
                ? pages.GetEncoding(int.Parse(page.Groups[1].ValueSpan, CultureInfo.InvariantCulture), encoder, decoder)
                : pages.GetEncoding(name, encoder, decoder) ?? Encoding.GetEncoding(name, encoder, decoder);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Returns the encoding that a setting names.</summary>
    /// <exception cref="ConfigException">There is no such encoding.</exception>
    public static Encoding Parse(string key, string name) => Find(name) ?? throw new ConfigException(key, name, "unknown character set");

    /// <summary>Decodes text with one of these encodings.</summary>
    /// <param name="encoding">The encoding.</param>
    /// <param name="bytes">The text.</param>
    /// <param name="subject">What the text is, as the start of the error's message.</param>
    /// <param name="advice">The end of the error's message.</param>
    /// <exception cref="DataException">The bytes are not valid in the encoding.</exception>
    public static string Decode(Encoding encoding, ReadOnlySpan<byte> bytes, string subject, string advice)
    {
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException error)
        {
            throw new DataException($"{subject} is not valid {encoding.WebName.ToUpperInvariant()}. {advice}", error);
        }
    }

    /// <exception cref="DataException">The encoding lacks one of the characters.</exception>
    internal static byte[] Encode(Encoding encoding, string text)
    {
        try
        {
            return encoding.GetBytes(text);
        }
        catch (EncoderFallbackException error)
        {
            throw new DataException($"The text has a character that {encoding.WebName.ToUpperInvariant()} cannot encode.", error);
        }
    }
}
