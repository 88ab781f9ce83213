using System.Collections.Concurrent;
using System.Globalization;

namespace Barnabas.Configuration.JavaText;

/// <summary>The predefined classes of java.util.regex. Unlike .NET's, \d, \s and \w cover ASCII only.</summary>
internal static class JavaCharacterClasses
{
    // In the order of UnicodeCategory.
    private static readonly string[] Categories = "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');
    private static readonly ConcurrentDictionary<string, CodePointSet> CategorySets = new(StringComparer.Ordinal);

    public static CodePointSet Word { get; } = CodePointSet.Ranges("09AZ__az");

    public static CodePointSet LineTerminators { get; } = CodePointSet.Ranges("\n\n\r\r\u0085\u0085\u2028\u2029");

    /// <summary>The class of an escape such as \d or \W; null for other letters.</summary>
    public static CodePointSet? OfEscape(char letter) =>
        letter switch
        {
            'd' => CodePointSet.Ranges("09"),
            'w' => Word,
            's' => CodePointSet.Ranges("\t\r  "),
            'h' => CodePointSet.Ranges("\t\t  \u00A0\u00A0\u1680\u1680\u180E\u180E\u2000\u200A\u202F\u202F\u205F\u205F\u3000\u3000"),
            'v' => CodePointSet.Ranges("\n\r\u0085\u0085\u2028\u2029"),
            'D' or 'W' or 'S' or 'H' or 'V' => OfEscape(char.ToLowerInvariant(letter))!.Complement(),
            _ => null,
        };

    /// <summary>The class of \p{name} for POSIX classes and general categories; null for other names.</summary>
    public static CodePointSet? OfProperty(string name, bool ignoresCase)
    {
        var posix = name switch
        {
            "Lower" when !ignoresCase => "az",
            "Upper" when !ignoresCase => "AZ",
            "Alpha" or "Lower" or "Upper" => "AZaz",
            "ASCII" => "\0\u007F",
            "Digit" => "09",
            "Alnum" => "09AZaz",
            "Punct" => "!/:@[`{~",
            "Graph" => "!~",
            "Print" => " ~",
            "Blank" => "\t\t  ",
            "Cntrl" => "\0\u001F\u007F\u007F",
            "XDigit" => "09AFaf",
            "Space" => "\t\r  ",
            _ => null,
        };
        if (posix is not null)
            return CodePointSet.Ranges(posix);
        var category = name.StartsWith("Is", StringComparison.Ordinal) ? name[2..] : name;
        if (ignoresCase && category is "Lu" or "Ll" or "Lt")
            return OfCategory("Lu")!.Union(OfCategory("Ll")!).Union(OfCategory("Lt")!);
        return OfCategory(category);
    }

    private static CodePointSet? OfCategory(string name)
    {
        var isMember = Array.ConvertAll(Categories, category => category.StartsWith(name, StringComparison.Ordinal));
        return name.Length > 0 && isMember.Contains(true)
            ? CategorySets.GetOrAdd(name, _ => CodePointSet.Where(point => isMember[(int)CharUnicodeInfo.GetUnicodeCategory(point)]))
            : null;
    }
}
