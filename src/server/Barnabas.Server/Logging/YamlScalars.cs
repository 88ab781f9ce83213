namespace Barnabas.Server.Logging;

/// <summary>One value of a YAML file.</summary>
/// <param name="Owner">The parent keys, outermost first, excluding list items.</param>
/// <param name="Group">Uniquely identifies the containing map within the file.</param>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its text, without quotes.</param>
/// <param name="Line">The 1-based line number.</param>
internal sealed record YamlScalar(IReadOnlyList<string> Owner, string Group, string Key, string Value, int Line);

/// <summary>Reads scalars and their paths from a log4j2 YAML file. Supports only block maps, block lists and flow maps.</summary>
internal static class YamlScalars
{
    public static IEnumerable<YamlScalar> Read(IEnumerable<string> lines)
    {
        var open = new List<Part>();
        var number = 0;
        foreach (var line in lines)
        {
            number++;
            var text = WithoutComment(line);
            var indent = text.Length - text.TrimStart().Length;
            for (text = text.Trim(); text is ['-'] or ['-', ' ', ..]; text = text[1..].TrimStart())
            {
                // A list may have the same indentation as its key.
                open.RemoveAll(part => part.Indent > indent || (part.Indent == indent && part.IsItem));
                open.Add(new Part(indent, $"{number}", IsItem: true));
                indent += text.Length - text[1..].TrimStart().Length;
            }

            if (text.Length == 0)
                continue;
            open.RemoveAll(part => part.Indent >= indent);
            if (text is ['{', .., '}'])
            {
                foreach (var scalar in InBraces(text, open, number))
                    yield return scalar;
                continue;
            }

            var colon = ColonOf(text);
            if (colon < 0)
                continue;
            var (key, value) = (Plain(text[..colon]), text[(colon + 1)..].Trim());
            if (value.Length > 0 && value is not ['{', .., '}'])
                yield return Scalar(open, key, value, number);
            else
                open.Add(new Part(indent, key, IsItem: false));
            if (value is ['{', .., '}'])
                foreach (var scalar in InBraces(value, open, number))
                    yield return scalar;
        }
    }

    private static IEnumerable<YamlScalar> InBraces(string text, List<Part> open, int line)
    {
        foreach (var pair in text[1..^1].Split(',', StringSplitOptions.TrimEntries))
        {
            if (ColonOf(pair) is > 0 and var colon)
                yield return Scalar(open, Plain(pair[..colon]), pair[(colon + 1)..], line);
        }
    }

    private static YamlScalar Scalar(List<Part> open, string key, string value, int line) =>
        new([.. open.Where(part => !part.IsItem).Select(part => part.Name)], string.Join('/', open.Select(part => part.Name)), key, Plain(value), line);

    private static int ColonOf(string text) =>
        text.IndexOf(": ", StringComparison.Ordinal) is >= 0 and var colon ? colon
        : text.EndsWith(':') ? text.Length - 1
        : -1;

    private static string Plain(string text) => text.Trim().Trim('"', '\'').Trim();

    private static string WithoutComment(string line) =>
        line.TrimStart().StartsWith('#') ? ""
        : line.IndexOf(" #", StringComparison.Ordinal) is >= 0 and var comment ? line[..comment]
        : line;

    // An open key or list item. A class, because a list of structs would need JIT compilation at startup.
    private sealed record Part(int Indent, string Name, bool IsItem);
}
