using Npgsql;
using NpgsqlTypes;
using static Barnabas.Connect.Data.InferredTypes;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Turns one column of a batch into an array parameter. Numbers that the column holds exactly are binary, because formatting and parsing them
/// is slow. All other values are text.
/// </summary>
internal static class PostgreSqlColumnArrays
{
    public static NpgsqlParameter Of(IReadOnlyList<object?[]> rows, int at, WriteColumn column, TimeZoneInfo zone)
    {
        // A named schema can give a number another meaning, such as a time.
        var isPlain = column is { Schema.Name: null or AnyValue.Name, Target.Delimiter: null };
        var numbers = (isPlain ? column.Target.TypeName : null) switch
        {
            "float8" => Numbers(rows, at, NpgsqlDbType.Double, static value =>
                value is long and >= -MaxExactDouble and <= MaxExactDouble ? (long)value : value as double?
            ),
            "int8" => Numbers(rows, at, NpgsqlDbType.Bigint, static value => value as long?),
            "int4" => Numbers(rows, at, NpgsqlDbType.Integer, static value =>
                value is long and >= int.MinValue and <= int.MaxValue ? (int)(long)value : value as int?
            ),
            _ => null,
        };
        if (numbers is not null)
            return numbers;
        var texts = new string?[rows.Count];
        for (var row = 0; row < texts.Length; row++)
            texts[row] = rows[row][at] is { } value and not Absent ? PostgreSqlValues.Text(value, column.Schema, column.Target, zone) : null;
        return new() { Value = texts, NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.Text };
    }

    // Returns null if a value cannot be converted.
    private static NpgsqlParameter? Numbers<T>(IReadOnlyList<object?[]> rows, int at, NpgsqlDbType type, Func<object, T?> convert)
        where T : struct
    {
        var numbers = new T?[rows.Count];
        for (var row = 0; row < numbers.Length; row++)
            if (rows[row][at] is { } value and not Absent && (numbers[row] = convert(value)) is null)
                return null;
        return new() { Value = numbers, NpgsqlDbType = NpgsqlDbType.Array | type };
    }
}
