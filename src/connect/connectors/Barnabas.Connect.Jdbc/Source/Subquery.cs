using System.Text.RegularExpressions;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>The statement that selects a table's rows, or the user's query, in a form that other queries can select from.</summary>
/// <param name="Assignments">The leading statements that set MySQL's user variables, or an empty string.</param>
/// <param name="Select">The SELECT statement.</param>
internal sealed partial record Subquery(string Assignments, string Select)
{
    /// <summary>Returns null if the text has other statements or changes data, which must not be repeated.</summary>
    public static Subquery? Of(string sql)
    {
        var masked = SqlText.Mask(sql);
        var start = masked.LastIndexOf(';') + 1;
        return OnlyAssignments().IsMatch(masked.AsSpan(0, start)) && !Modification().IsMatch(masked.AsSpan(start)) ? new(sql[..start], sql[start..]) : null;
    }

    /// <summary>Returns a FROM clause with the rows that match a WHERE clause.</summary>
    public string From(string where) => $"FROM (\n{Select}\n{where}\n) q";

    [GeneratedRegex(@"^(?:\s*SET\s+@(?!@)[^;]*;)*\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex OnlyAssignments();

    [GeneratedRegex(@"(?:^|[()])\s*(?:(?:INSERT|MERGE)\s+INTO|DELETE\s+FROM|UPDATE\s)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Modification();
}
