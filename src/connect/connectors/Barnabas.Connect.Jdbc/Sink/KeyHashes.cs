using System.Globalization;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// Hashes the keys of one table's rows in a batch, so that keys that the database may consider equal have the same hash. A column is left out if that cannot
/// be ensured for all of its values. Performs no I/O.
/// </summary>
internal static class KeyHashes
{
    public static int[] Of(List<Row> rows, RowDependencies table)
    {
        var hashes = new int[rows.Count];
        var keys = rows[0].Plan.Write!.Keys;
        var names = keys.Select(key => key.Target.Name).ToList();
        if (table.IsOrdered || rows.Select(row => row.Plan).Distinct().Any(plan => !plan.Write!.Keys.Select(key => key.Target.Name).SequenceEqual(names)))
            return hashes;
        var combined = new int[rows.Count];
        for (var column = 0; column < keys.Count; column++)
        {
            if (HasherOf(keys[column].Target, table) is not { } hasher)
                continue;
            var count = 0;
            for (; count < rows.Count && hasher(rows[count].Values[column]) is { } hash; count++)
                combined[count] = unchecked((hashes[count] * 1_000_003) + hash);
            if (count == rows.Count)
                (hashes, combined) = (combined, hashes);
        }
        return hashes;
    }

    private static Func<object?, int?>? HasherOf(TargetColumn column, RowDependencies table) =>
        column.Delimiter is not null
            ? null
            : column.TypeName.Split('(')[0].ToUpperInvariant() switch
            {
                "INT2" or "INT4" or "INT8" or "TINYINT" or "SMALLINT" or "MEDIUMINT" or "INT" or "INTEGER" or "BIGINT" => OfInteger,
                "TEXT" or "VARCHAR" or "CHAR" or "BPCHAR" when table.HasBinaryText => OfBinaryText,
                "TEXT" or "VARCHAR" or "CHAR" or "BPCHAR" or "CITEXT" or "UUID" => OfCollatedText,
                "BYTEA" or "BLOB" or "BINARY" or "VARBINARY" => OfBytes,
                _ => null,
            };

    private static int? OfInteger(object? value) =>
        value switch
        {
            long or int or short or sbyte => Convert.ToInt64(value, CultureInfo.InvariantCulture).GetHashCode(),
            string text when long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) => number.GetHashCode(),
            _ => null,
        };

    private static int? OfBinaryText(object? value) => value is string text ? Hash(text.AsSpan().TrimEnd(' ')) : null;

    // A fixed-size column pads its values with zeros.
    private static int? OfBytes(object? value) => value is byte[] bytes ? Hash(Convert.ToHexString(bytes.AsSpan().TrimEnd((byte)0))) : null;

    // Collations can ignore case, punctuation and leading zeros, and those of some languages equate I, J and Y, or U, V and W.
    private static int? OfCollatedText(object? value)
    {
        if (value is not string text || !System.Text.Ascii.IsValid(text))
            return null;
        var hash = 0;
        foreach (var character in text)
        {
            if (character == '0' || !char.IsAsciiLetterOrDigit(character))
                continue;
            var folded = char.ToUpperInvariant(character) switch
            {
                'J' or 'Y' => 'I',
                'V' or 'W' => 'U',
                var other => other,
            };
            hash = Add(hash, folded);
        }
        return hash;
    }

    // Unlike the hash of a string, this is the same in every process, and so are the statements of a batch.
    private static int Hash(ReadOnlySpan<char> text)
    {
        var hash = 0;
        foreach (var character in text)
            hash = Add(hash, character);
        return hash;
    }

    private static int Add(int hash, char character) => unchecked((hash * 131) + character);
}
