using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Configuration.Validation;

/// <summary>Translates Java regular expressions to .NET syntax. Shared constructs are unchanged.</summary>
internal static class JavaPattern
{
    private static readonly Dictionary<string, string> Classes = new(StringComparer.Ordinal)
    {
        ["Lower"] = "a-z",
        ["Upper"] = "A-Z",
        ["ASCII"] = @"\x00-\x7F",
        ["Alpha"] = "a-zA-Z",
        ["Digit"] = "0-9",
        ["Alnum"] = "a-zA-Z0-9",
        ["Punct"] = @"!-/:-@\[-`{-~",
        ["Graph"] = "!-~",
        ["Print"] = " -~",
        ["Blank"] = @" \t",
        ["Cntrl"] = @"\x00-\x1F\x7F",
        ["XDigit"] = "0-9a-fA-F",
        ["Space"] = @"\t-\r ",
    };

    /// <exception cref="ArgumentException">The pattern has a nested character class that .NET would interpret differently.</exception>
    public static string Translate(string pattern)
    {
        var result = new StringBuilder();
        var depth = 0;
        for (var at = 0; at < pattern.Length; at++)
        {
            if (pattern[at] == '\\' && at + 1 < pattern.Length)
            {
                at = Escape(pattern, at, depth > 0, result);
                continue;
            }

            // Character class subtraction.
            if (depth > 0 && pattern.AsSpan(at).StartsWith("&&[^"))
            {
                result.Append("-[");
                depth++;
                at += 3;
                continue;
            }

            if (depth > 0 && (pattern[at] == '[' || pattern.AsSpan(at).StartsWith("&&")))
                throw new ArgumentException($"Nested character classes are supported only for subtraction, as in [a-z&&[^b]]: {pattern}");
            if (pattern[at] == '[')
                depth++;
            else if (pattern[at] == ']' && depth > 0)
                depth--;
            result.Append(pattern[at]);
        }

        return result.ToString();
    }

    // Returns the index of the last character consumed.
    private static int Escape(string pattern, int at, bool isInClass, StringBuilder result)
    {
        var letter = pattern[at + 1];
        if (letter == 'Q')
        {
            var end = pattern.IndexOf("\\E", at, StringComparison.Ordinal);
            var text = pattern[(at + 2)..(end < 0 ? pattern.Length : end)];
            result.Append(Regex.Escape(text).Replace("]", @"\]", StringComparison.Ordinal).Replace("-", @"\-", StringComparison.Ordinal));
            return end < 0 ? pattern.Length : end + 1;
        }

        // POSIX classes such as \p{Alpha}, and negations such as \P{Alpha}.
        var close = letter == 'p' || (letter == 'P' && !isInClass) ? pattern.IndexOf('}', at) : -1;
        if (close > at + 3 && Classes.TryGetValue(pattern[(at + 3)..close], out var characters))
        {
            result.Append(
                isInClass ? characters
                : letter == 'p' ? $"[{characters}]"
                : $"[^{characters}]"
            );
            return close;
        }

        result.Append(letter == 'h' && !isInClass ? @"[ \t\xA0]" : pattern.Substring(at, 2));
        return at + 1;
    }
}
