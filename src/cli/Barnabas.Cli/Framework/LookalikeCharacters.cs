namespace Barnabas.Cli.Framework;

/// <summary>Detects Unicode characters that resemble ASCII, which are common in commands pasted from web pages and word processors.</summary>
internal static class LookalikeCharacters
{
    /// <summary>Returns a parenthesized hint about lookalike characters to append to an error, or an empty string if there are none.</summary>
    public static string Explain(params IEnumerable<string> arguments)
    {
        var explanations = arguments.Select(Explain).OfType<string>().ToList();
        return explanations.Count == 0 ? "" : $" ({string.Join("; ", explanations)})";
    }

    /// <summary>Whether an argument starts with a non-ASCII dash.</summary>
    public static bool BeginsWithDash(string argument) => argument.Length > 0 && DashName(argument[0]) is not null;

    /// <summary>Whether the text contains a typographic quote or nonstandard whitespace.</summary>
    public static bool HasQuoteOrBlank(string text) => text.Any(letter => QuoteOrBlankName(letter) is not null);

    private static string? Explain(string argument)
    {
        if (BeginsWithDash(argument))
            return $"{argument} begins with {DashName(argument[0])}; options begin with --";
        foreach (var letter in argument)
            if ((DashName(letter) ?? QuoteOrBlankName(letter)) is { } name)
                return $"{argument} contains {name}";
        return null;
    }

    private static string? DashName(char letter) =>
        letter switch
        {
            '\u2010' or '\u2011' => "a typographic hyphen",
            '\u2012' => "a figure dash",
            '\u2013' => "an en-dash",
            '\u2014' or '\u2015' => "an em-dash",
            '\u2212' => "a mathematical minus",
            '\uFE58' or '\uFE63' or '\uFF0D' => "a wide hyphen",
            '\uFFFD' => "an invalid UTF-8 byte",
            _ => null,
        };

    private static string? QuoteOrBlankName(char letter) =>
        letter switch
        {
            >= '\u2018' and <= '\u201F' or '\u00AB' or '\u00BB' or '\u2039' or '\u203A' => "a typographic quote, which shells do not treat as a quote",
            '\u00A0' or '\u2007' or '\u202F' => "a no-break space",
            '\u200B' or '\u2060' or '\uFEFF' or '\u00AD' => "an invisible character",
            _ => null,
        };
}
