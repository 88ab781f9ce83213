using System.Data.Common;
using System.Globalization;
using System.Text;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Identifiers, literals and parameters in MySQL statements.</summary>
internal static class MySqlText
{
    public const string DateFormat = "yyyy-MM-dd";
    public const string DateTimeFormat = "yyyy-MM-dd HH:mm:ss.ffffff";
    public const int TimeBufferLength = 33;

    /// <summary>Writes a time as <see cref="DateTimeFormat"/>. The round-trip format is several times faster than a custom one.</summary>
    public static ReadOnlySpan<char> Format(DateTime time, Span<char> buffer)
    {
        time.TryFormat(buffer, out _, "O", CultureInfo.InvariantCulture);
        buffer[DateFormat.Length] = ' ';
        return buffer[..DateTimeFormat.Length];
    }

    public static string Identifier(string name) => $"`{name.Replace("`", "``", StringComparison.Ordinal)}`";

    public static string Identifier(TableId table) => table.Schema is null ? Identifier(table.Name) : $"{Identifier(table.Schema)}.{Identifier(table.Name)}";

    public static string Literal(string text) => AppendLiteral(new StringBuilder(), text).ToString();

    /// <summary>Appends a string literal. Quotes are doubled, so the text cannot end the literal in any <c>sql_mode</c>.</summary>
    public static StringBuilder AppendLiteral(StringBuilder sql, ReadOnlySpan<char> text)
    {
        sql.Append('\'');
        for (int at; (at = text.IndexOfAny('\'', '\\', '\0')) >= 0; text = text[(at + 1)..])
            sql.Append(text[..at])
                .Append(
                    text[at] switch
                    {
                        '\'' => "''",
                        '\\' => @"\\",
                        _ => @"\0",
                    }
                );
        return sql.Append(text).Append('\'');
    }

    /// <summary>Adds a parameter to a command and returns its placeholder.</summary>
    public static string AddParameter(DbCommand command, object value)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"@barnabas_{command.Parameters.Count}");
        command.Parameters.Add(new MySqlParameter(name, value));
        return name;
    }

    /// <summary>Reads a metadata column, which some server versions return as binary.</summary>
    public static string Read(DbDataReader reader, int column) =>
        reader.GetValue(column) switch
        {
            byte[] bytes => Encoding.UTF8.GetString(bytes),
            var value => value as string ?? "",
        };
}
