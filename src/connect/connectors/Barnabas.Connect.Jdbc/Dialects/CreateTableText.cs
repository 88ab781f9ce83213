using System.Text.RegularExpressions;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Edits a column in the <c>CREATE TABLE</c> statement that MySQL or SQLite reports. Neither can change one attribute alone.</summary>
internal sealed partial class CreateTableText
{
    private const string OtherTokens = @"|--[^\n]*|/\*.*?\*/|""(?:[^""]|"""")*""|`(?:[^`]|``)*`|\[[^\]]*\]|[\w$\u0080-\uffff]+|\S";

    private readonly string _statement;

    // The column's tokens, without comments and the contents of parentheses.
    private readonly List<Match> _tokens = [];
    private readonly int _end;

    /// <exception cref="NotSupportedException">The statement does not define the column.</exception>
    public CreateTableText(string statement, string column, bool hasBackslashEscapes)
    {
        _statement = statement;
        var depth = 0;
        foreach (Match token in (hasBackslashEscapes ? MySqlTokens() : SqliteTokens()).Matches(statement))
        {
            if (token.Value is ['-', '-', ..] or ['/', '*', ..])
                continue;
            if (depth == 1 && token.Value is "," or ")")
            {
                _end = token.Index;
                if (_tokens is [var name, ..] && Unquoted(name.Value) == column)
                    return;
                _tokens.Clear();
            }
            else if (depth == 1 || (depth == 2 && token.Value == ")"))
            {
                _tokens.Add(token);
            }
            if (token.Value is "(" or ")")
                depth += token.Value == "(" ? 1 : -1;
        }
        throw new NotSupportedException($"The definition of column {column} was not found");
    }

    /// <summary>The column's definition with <c>NULL</c> instead of <c>NOT NULL</c>.</summary>
    public string NullableDefinition =>
        _tokens
            .Zip(_tokens.Skip(1))
            .Where(pair => Is(pair.First, "not") && Is(pair.Second, "null"))
            .Reverse()
            .Aggregate(_statement[Start.._end], (text, pair) => text.Remove(pair.First.Index - Start, pair.First.Length));

    /// <summary>The whole statement with <see cref="NullableDefinition"/>.</summary>
    public string NullableStatement => _statement[..Start] + NullableDefinition + _statement[_end..];

    private int Start => _tokens[0].Index;

    /// <summary>Returns the column's definition with another MySQL type.</summary>
    public string DefinitionWith(string type)
    {
        var last = _tokens.Skip(2).TakeWhile(token => token.Value is "(" or ")" or "unsigned" or "zerofill").LastOrDefault(_tokens[1]);
        return $"{_tokens[0].Value} {type}{_statement[(last.Index + last.Length).._end]}";
    }

    private static bool Is(Match token, string keyword) => token.Value.Equals(keyword, StringComparison.OrdinalIgnoreCase);

    private static string Unquoted(string name) =>
        name switch
        {
            ['[', .. var inner, ']'] => inner,
            [var quote and ('"' or '`' or '\''), .. var inner, _] => inner.Replace($"{quote}{quote}", $"{quote}", StringComparison.Ordinal),
            _ => name,
        };

    [GeneratedRegex(@"'(?:[^'\\]|\\.|'')*'" + OtherTokens, RegexOptions.Singleline)]
    private static partial Regex MySqlTokens();

    [GeneratedRegex("'(?:[^']|'')*'" + OtherTokens, RegexOptions.Singleline)]
    private static partial Regex SqliteTokens();
}
