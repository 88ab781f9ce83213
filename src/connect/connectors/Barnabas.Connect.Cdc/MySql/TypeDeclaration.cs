namespace Barnabas.Connect.Cdc.MySql;

/// <summary>
/// The words with which a statement declares a column's type. They are only compared, never interpreted: if a later statement repeats them, the catalog's
/// type also describes the column before it.
/// </summary>
/// <param name="words">The words outside parentheses, in uppercase.</param>
/// <param name="arguments">The lengths or labels in the parentheses.</param>
internal sealed class TypeDeclaration(string words, List<string> arguments)
{
    private static readonly string[] Attributes =
    [
        .. ", ) NOT NULL DEFAULT COMMENT AUTO_INCREMENT PRIMARY UNIQUE KEY SERIAL FIRST AFTER ON CHECK CONSTRAINT REFERENCES PARTITION".Split(' '),
    ];

    private string Words => words;

    private List<string> Arguments => arguments;

    /// <summary>Reads the tokens between a column's name and its first attribute. Returns null if there are none.</summary>
    public static TypeDeclaration? Read(SqlTokens tokens)
    {
        List<string> words = [];
        List<string> arguments = [];
        for (var depth = 0; tokens.Current is not null && (depth > 0 || !tokens.Is(Attributes)); )
        {
            if (tokens.Accept("("))
                depth++;
            else if (tokens.Accept(")"))
                depth--;
            else if (!tokens.Accept(","))
                (depth > 0 ? arguments : words).Add(tokens.Take());
        }
        return words.Count == 0 ? null : new(string.Join(' ', words).ToUpperInvariant(), arguments);
    }

    /// <summary>Adds a word that follows the attributes, such as a collation.</summary>
    public TypeDeclaration With(string word) => new($"{words} {word.ToUpperInvariant()}", arguments);

    /// <summary>Returns the declared column without its default, or null if the next declaration does more than resize a string or append labels.</summary>
    public MySqlColumn? DeriveFrom(Redefinition? next)
    {
        if (next is not var (declaration, column) || declaration.Words != words)
            return null;
        column = column with { Default = null };
        if (declaration.Arguments.SequenceEqual(arguments))
            return column;
        if (column.Labels.Count == declaration.Arguments.Count && declaration.Arguments.Take(arguments.Count).SequenceEqual(arguments))
            return column with { Labels = [.. column.Labels.Take(arguments.Count)] };
        return column.DataType is "varchar" or "char" && arguments is [var text] && int.TryParse(text, CultureInfo.InvariantCulture, out var length)
            ? column with
            {
                Length = length,
                Bytes = null,
            }
            : null;
    }
}

/// <summary>The declaration in a column's next MODIFY or CHANGE clause, and the column that results from it.</summary>
internal sealed record Redefinition(TypeDeclaration Declaration, MySqlColumn Column);
