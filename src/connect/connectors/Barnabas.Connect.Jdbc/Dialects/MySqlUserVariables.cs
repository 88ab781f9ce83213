using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Rewrites a query with user variables for MySqlConnector, which would prepare every <c>@name</c> as a parameter. The variables go into executable comments,
/// which the driver skips and the server reads. Performs no I/O.
/// </summary>
internal static partial class MySqlUserVariables
{
    // MySqlText.AddParameter adds the names with the prefix.
    private const string VariablePattern = @"(?<!@)@(?!@|barnabas_)[\w.$]*";

    /// <summary>Whether a statement has a user variable.</summary>
    public static bool AppearIn(string sql) => Variable().IsMatch(SqlText.Mask(sql));

    /// <summary>
    /// Splits a query into its leading SET statements and a SELECT that can be prepared. Returns null if that could change the result: a variable that keeps
    /// its value between polls would be lost with the connection, and a comment in a select list could rename a column.
    /// </summary>
    public static (string Assignments, string Select)? Split(string sql)
    {
        var masked = SqlText.Mask(sql);
        if (AmbiguousSyntax().IsMatch(sql) || AssignmentsAndSelect().Match(masked).Groups["select"] is not { Success: true, Index: var start } select)
            return null;
        if (Assignment().IsMatch(select.ValueSpan) || !AreOnlyParameters(masked, start))
            return null;
        var text = new StringBuilder(sql[start..]);
        foreach (var variable in Variable().Matches(select.Value).Reverse())
            text.Insert(variable.Index + variable.Length, "*/ ").Insert(variable.Index, " /*!");
        return (sql[..start], text.ToString());
    }

    // The SET statements must read no variable, and the SELECT must read only theirs, outside of its select lists.
    private static bool AreOnlyParameters(string masked, int selectStart)
    {
        var assigned = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var depth = 0;
        int? selectListDepth = null;
        foreach (Match token in Token().Matches(masked))
        {
            switch (token.Value.ToUpperInvariant())
            {
                case "(":
                    depth++;
                    break;
                case ")":
                    selectListDepth = depth-- == selectListDepth ? null : selectListDepth;
                    break;
                case "SELECT" or "VALUES":
                    selectListDepth ??= depth;
                    break;
                case "FROM":
                    selectListDepth = depth == selectListDepth ? null : selectListDepth;
                    break;
                case var name when token.Index < selectStart:
                    if (depth > 0 || !token.Groups["target"].Success)
                        return false;
                    assigned.Add(name);
                    break;
                case var name when selectListDepth is not null || !assigned.Contains(name):
                    return false;
            }
        }

        return true;
    }

    [GeneratedRegex(VariablePattern)]
    private static partial Regex Variable();

    // The driver and the server can disagree on the end of a comment, an escaped string or a quoted name.
    [GeneratedRegex("""[\\#]|--|/\*|@['"`]""")]
    private static partial Regex AmbiguousSyntax();

    [GeneratedRegex(@"^(?:\s*SET\s+@[^;]*;)+(?<select>[\s(]*(?:SELECT|WITH)\b[^;]*)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex AssignmentsAndSelect();

    [GeneratedRegex(@":=|\bINTO\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Assignment();

    [GeneratedRegex(
        $@"[()]|(?<![.$])\b(?:SELECT|VALUES|FROM)\b(?!\$)|(?<=(?:\bSET|,)\s*)(?<target>{VariablePattern})|{VariablePattern}",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Token();
}
