using System.Data.Common;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>A row of <c>SHOW COLUMNS</c>.</summary>
internal sealed record MySqlTableColumn(string Name, string SqlType, bool IsNullable, bool IsPrimaryKey, string Extra)
{
    /// <summary>The default value or expression; null if there is none.</summary>
    public string? Default { get; init; }

    /// <summary>The type without sizes and attributes, such as <c>decimal</c>.</summary>
    public string TypeName => SqlType.Split('(', ' ')[0];

    /// <summary>The text in the type's parentheses, such as <c>10,2</c>, or null.</summary>
    public string? Sizes => SqlType.Split('(', ')') is [_, var sizes, ..] ? sizes : null;

    public bool IsAutoIncrement => Has("auto_increment");

    public bool IsGenerated => Has("VIRTUAL GENERATED") || Has("STORED GENERATED");

    public bool IsInvisible => Has("INVISIBLE");

    /// <summary>Returns a table's columns, or none if it does not exist. Unlike information_schema, this reports a missing privilege as an error.</summary>
    public static async Task<List<MySqlTableColumn>> ReadAllAsync(DbConnection connection, TableId table, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = "SHOW COLUMNS FROM " + MySqlText.Identifier(table);
        var columns = new List<MySqlTableColumn>();
        try
        {
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            while (await reader.ReadAsync(cancellationToken))
            {
                var standard = await reader.IsDBNullAsync(4, cancellationToken) ? null : Text(4);
                columns.Add(new(Text(0), Text(1), IsNullable: Text(2) == "YES", IsPrimaryKey: Text(3) == "PRI", Extra: Text(5)) { Default = standard });
            }
            return columns;

            string Text(int column) => MySqlText.Read(reader, column);
        }
        catch (MySqlException error) when (error.ErrorCode is MySqlErrorCode.NoSuchTable or MySqlErrorCode.UnknownDatabase)
        {
            return [];
        }
    }

    private bool Has(string attribute) => Extra.Contains(attribute, StringComparison.OrdinalIgnoreCase);
}
