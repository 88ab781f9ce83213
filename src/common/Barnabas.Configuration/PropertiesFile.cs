using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Barnabas.Configuration;

/// <summary>Java's properties syntax: comments, <c>=</c>, <c>:</c> or white space between key and value, escapes, continued lines.</summary>
public static class PropertiesFile
{
    private const string Malformed = "Malformed \\uxxxx encoding.";

    /// <summary>Reads a file in UTF-8, in ISO-8859-1 or with a byte order mark.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="ConfigException">It cannot be decoded, or an escape in it is malformed; the message names the file.</exception>
    public static Dictionary<string, string> Load(string path) => Parse(ReadText(path), path);

    /// <summary>Reads a file, keeping malformed escapes as written. Used for log4j files, which may contain Windows paths.</summary>
    /// <returns>The entries in file order.</returns>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static IReadOnlyList<PropertiesEntry> ReadLeniently(string path) => [.. Entries(ReadText(path))];

    /// <summary>Parses properties text. For duplicate keys, the last value wins.</summary>
    /// <exception cref="ConfigException">A <c>\u</c> escape is malformed.</exception>
    public static Dictionary<string, string> Parse(string text) => Parse(text, path: null);

    /// <summary>Decodes a file. Text that is not UTF-8 is ISO-8859-1, the encoding of Kafka's files.</summary>
    internal static string ReadText(string path)
    {
        var bytes = File.ReadAllBytes(path);
        return TextInput.DecodeFile(path, bytes, Utf8.IsValid(bytes) || bytes.Contains((byte)0) ? null : Encoding.Latin1);
    }

    private static Dictionary<string, string> Parse(string text, string? path)
    {
        var result = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var entry in Entries(text))
        {
            if (entry.IsMalformed)
                throw new ConfigException(
                    path is null ? Malformed : $"{path}, line {entry.Line} ({entry.Key}): {Malformed} A backslash is written as \\\\, or as / in paths."
                );
            // ISO-8859-1 has no printable characters in this range, but Windows' code pages do.
            if (path is not null && entry.Value.AsSpan().ContainsAnyInRange('\u0080', '\u009f'))
                throw new ConfigException($"{path}, line {entry.Line} ({entry.Key}): The value is neither UTF-8 nor ISO-8859-1. Save the file as UTF-8.");
            result[entry.Key] = entry.Value;
        }

        return result;
    }

    private static IEnumerable<PropertiesEntry> Entries(string text)
    {
        using var reader = new StringReader(text);
        var pending = new StringBuilder();
        var number = 0;
        while (reader.ReadLine() is { } raw)
        {
            number++;
            var line = raw.TrimStart(' ', '\t', '\f');
            if (pending.Length == 0 && (line.Length == 0 || line[0] is '#' or '!'))
                continue;
            if (EndsInContinuation(line))
            {
                pending.Append(line, 0, line.Length - 1);
                if (pending.Length == 0)
                    pending.Append(' ');
                continue;
            }

            pending.Append(line);
            yield return Split(pending.ToString(), number);
            pending.Clear();
        }

        if (pending.Length > 0)
            yield return Split(pending.ToString(), number);
    }

    private static bool EndsInContinuation(string line)
    {
        var slashes = 0;
        while (slashes < line.Length && line[line.Length - 1 - slashes] == '\\')
            slashes++;
        return slashes % 2 == 1;
    }

    private static PropertiesEntry Split(string line, int number)
    {
        line = line.TrimStart(' ', '\t', '\f');
        var end = 0;
        while (end < line.Length && line[end] is not ('=' or ':' or ' ' or '\t' or '\f'))
            end += line[end] == '\\' ? 2 : 1;
        end = Math.Min(end, line.Length);
        var start = end;
        while (start < line.Length && line[start] is (' ' or '\t' or '\f'))
            start++;
        if (start < line.Length && line[start] is ('=' or ':'))
            start++;
        while (start < line.Length && line[start] is (' ' or '\t' or '\f'))
            start++;
        var isMalformed = false;
        return new PropertiesEntry(Unescape(line.AsSpan(0, end), ref isMalformed), Unescape(line.AsSpan(start), ref isMalformed), number, isMalformed);
    }

    private static string Unescape(ReadOnlySpan<char> text, ref bool isMalformed)
    {
        if (!text.Contains('\\'))
            return text.ToString();
        var result = new StringBuilder(text.Length);
        for (var at = 0; at < text.Length; at++)
        {
            if (text[at] != '\\' || ++at == text.Length)
            {
                if (at < text.Length)
                    result.Append(text[at]);
                continue;
            }

            switch (text[at])
            {
                case 't':
                    result.Append('\t');
                    break;
                case 'n':
                    result.Append('\n');
                    break;
                case 'r':
                    result.Append('\r');
                    break;
                case 'f':
                    result.Append('\f');
                    break;
                case 'u':
                    if (
                        at + 4 >= text.Length
                        || !ushort.TryParse(text.Slice(at + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code)
                    )
                    {
                        isMalformed = true;
                        result.Append("\\u");
                        break;
                    }

                    result.Append((char)code);
                    at += 4;
                    break;
                default:
                    result.Append(text[at]);
                    break;
            }
        }

        return result.ToString();
    }
}

/// <summary>An entry in a properties file.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">Its value.</param>
/// <param name="Line">The 1-based number of the entry's last line.</param>
/// <param name="IsMalformed">Whether the entry has a malformed <c>\u</c> escape, which is kept as written.</param>
public sealed record PropertiesEntry(string Key, string Value, int Line, bool IsMalformed);
