using System.Text.RegularExpressions;
using Barnabas.Connect.Sql.Engine;

namespace Barnabas.Connect.Sql.Tables;

/// <summary>The type of a column. Its name in uppercase is its name in SQL.</summary>
public enum ColumnType
{
    /// <summary>Text.</summary>
    Text,

    /// <summary>A 64-bit integer.</summary>
    Bigint,

    /// <summary>A 64-bit floating-point number.</summary>
    Real,

    /// <summary>1 or 0 in a query, and true or false in its result.</summary>
    Boolean,

    /// <summary>ISO 8601 text in UTC, with milliseconds.</summary>
    Timestamp,

    /// <summary>JSON text.</summary>
    Json,
}

/// <summary>The part of a record that a column holds.</summary>
internal enum ColumnSource
{
    Field,
    Key,
    Headers,
    Partition,
    Offset,
    Timestamp,
    Value,
    Window,
}

/// <summary>A column of a topic's table.</summary>
internal sealed partial record Column(string Name, ColumnType Type, ColumnSource Source = ColumnSource.Field)
{
    public static IReadOnlyList<Column> AllMetadata { get; } =
    [
        new("_key", ColumnType.Text, ColumnSource.Key),
        new("_headers", ColumnType.Json, ColumnSource.Headers),
        new("_partition", ColumnType.Bigint, ColumnSource.Partition),
        new("_offset", ColumnType.Bigint, ColumnSource.Offset),
        new("_timestamp", ColumnType.Timestamp, ColumnSource.Timestamp),
        new("_value", ColumnType.Text, ColumnSource.Value),
    ];

    public static IReadOnlyList<Column> WindowBounds { get; } =
    [new("window_start", ColumnType.Timestamp, ColumnSource.Window), new("window_end", ColumnType.Timestamp, ColumnSource.Window)];

    /// <summary>The name of the value's field. It differs from the column's if SQLite could not distinguish it from another name.</summary>
    public string Field { get; init; } = Name;

    /// <summary>Whether the user chose the type. Only then does a text or JSON column accept values of every type.</summary>
    public bool IsDeclared { get; init; }

    /// <summary>Whether an inferred text column accepts a number, as its text.</summary>
    public bool AcceptsNumbers { get; init; }

    /// <summary>Whether only the records decided the type, so that the query would also work with text.</summary>
    public bool IsGuessed { get; init; }

    /// <summary>The JSON paths whose values need a type, as a column list, or null if the column need not be JSON.</summary>
    public string? Nested { get; init; }

    public List<Column> NestedColumns => ParseList(Nested ?? "");

    public string TypeName => Type.ToString().ToUpperInvariant();

    /// <summary>Whether a time is sorted as text. The collation would slow down every GROUP BY of a window bound, which has only one notation.</summary>
    public bool LacksCollation { get; init; }

    /// <summary>Whether no value makes a JSON operator fail.</summary>
    public bool HoldsOnlyJson => Nested is not null || this is { Type: ColumnType.Json, Source: ColumnSource.Field or ColumnSource.Headers };

    /// <summary>The definition in CREATE TABLE.</summary>
    public string Definition =>
        $"{Database.Quote(Name)} {TypeName}"
        + (Type is ColumnType.Timestamp or ColumnType.Json ? " TEXT" : "")
        + (Type == ColumnType.Timestamp && !LacksCollation ? $" COLLATE {Instants.Collation}" : "");

    public static Column Metadata(ColumnSource source) => AllMetadata.First(column => column.Source == source);

    /// <summary>Returns the name of a nested value among a topic's fields and stored types.</summary>
    public static string NestedName(string field, string path) => $"{field} ->> '{path}'";

    public static bool IsNestedName(string name) => name.Contains(" ->> '$", StringComparison.Ordinal);

    public static ColumnType? FindType(string? name) =>
        name?.ToUpperInvariant() switch
        {
            "TEXT" or "VARCHAR" or "STRING" => ColumnType.Text,
            "BIGINT" or "INTEGER" or "INT" => ColumnType.Bigint,
            "REAL" or "DOUBLE" or "FLOAT" => ColumnType.Real,
            "BOOLEAN" => ColumnType.Boolean,
            "TIMESTAMP" => ColumnType.Timestamp,
            "JSON" => ColumnType.Json,
            _ => null,
        };

    /// <summary>Adds a name to a set, with a numeric suffix if it is taken, and returns it.</summary>
    public static string Reserve(string name, HashSet<string> taken)
    {
        var unique = name;
        for (var number = 2; !taken.Add(unique); number++)
            unique = $"{name}_{number}";
        return unique;
    }

    /// <summary>Parses a list such as <c>device TEXT, "air temp" REAL</c>.</summary>
    /// <exception cref="QueryException">The list is malformed.</exception>
    public static List<Column> ParseList(string list)
    {
        List<Column> columns = [];
        for (var rest = list.Trim(); rest.Length > 0; )
        {
            if (Entry().Match(rest) is not { Success: true } entry || FindType(entry.Groups["type"].Value) is not { } type)
                throw new QueryException(
                    $"Invalid column list at '{rest}'. Give each column a name and one of TEXT, BIGINT, REAL, BOOLEAN, TIMESTAMP and JSON."
                );
            var name = entry.Groups["name"].Value.Replace("\"\"", "\"", StringComparison.Ordinal);
            if (columns.Exists(column => column.Name == name))
                throw new QueryException($"The column list has {name} twice.");
            columns.Add(new(name, type));
            rest = rest[entry.Length..];
        }
        return columns;
    }

    /// <summary>The inverse of <see cref="ParseList"/>.</summary>
    public static string FormatList(IEnumerable<Column> columns) => string.Join(',', columns.Select(column => $"{Display(column.Field)} {column.TypeName}"));

    /// <summary>Lists the columns for an error message.</summary>
    public static string Describe(string topic, IEnumerable<Column> columns) =>
        $"The columns of {topic} are {string.Join(", ", columns.Select(column => Display(column.Name)))}.";

    /// <summary>Returns a name as a query must spell it.</summary>
    public static string Display(string name) => PlainName().IsMatch(name) ? name : Database.Quote(name);

    public bool HasName(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    [GeneratedRegex("""\A("(?<name>([^"]|"")*)"|(?<name>[^\s",]+))\s+(?<type>\w+)\s*(,\s*|\z)""")]
    private static partial Regex Entry();

    [GeneratedRegex(@"\A[^\W\d]\w*\z")]
    private static partial Regex PlainName();
}
