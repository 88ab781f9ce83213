using System.Text.RegularExpressions;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Finds keywords and punctuation in a user's SQL, with the comment and quoting syntax of all built-in dialects.</summary>
internal static partial class SqlText
{
    /// <summary>Returns text of the same length in which comments are spaces and quoted text consists of single quotes.</summary>
    public static string Mask(string sql) =>
        CommentOrQuotedText().Replace(sql, match => new string(match.Value[0] is '-' or '#' or '/' ? ' ' : '\'', match.Length));

    /// <summary>Removes the semicolons and comments after a statement, which would detach an appended clause from it.</summary>
    public static string WithoutTerminator(string sql)
    {
        var masked = Mask(sql);
        var semicolon = masked.IndexOf(';', masked.TrimEnd(';', ' ', '\t', '\r', '\n').Length);
        return semicolon < 0 ? sql : sql[..semicolon];
    }

    /// <summary>Whether a query has a UNION, INTERSECT or EXCEPT outside parentheses.</summary>
    public static bool HasSetOperator(string sql)
    {
        var depth = 0;
        foreach (Match token in ParenthesisOrSetOperator().Matches(Mask(sql)))
        {
            if (token.Value is "(" or ")")
                depth += token.Value == "(" ? 1 : -1;
            else if (depth == 0)
                return true;
        }

        return false;
    }

    // MySQL executes a comment that starts with an exclamation mark. In PostgreSQL, #> and #- are operators.
    [GeneratedRegex("""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|(?:--|#(?!>|-\s))[^\n]*|/\*(?!M?!).*?\*/""", RegexOptions.Singleline)]
    private static partial Regex CommentOrQuotedText();

    [GeneratedRegex(@"[()]|(?<!\.)\b(?:UNION|INTERSECT|EXCEPT)\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex ParenthesisOrSetOperator();
}
