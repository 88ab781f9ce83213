using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Configuration;

namespace Barnabas.Connect.Cdc.Config;

/// <summary>A rule that masks, hashes or truncates the values of a column.</summary>
/// <param name="Parameter">The schema parameter that marks the column.</param>
/// <param name="Apply">Returns the new value for a value and the column's declared length.</param>
internal sealed record ColumnRule(KeyValuePair<string, string> Parameter, Func<object?, int?, object?> Apply)
{
    public bool IsMask => Parameter.Key == "masked";
}

/// <summary>The <c>column.mask.*</c> and <c>column.truncate.*</c> settings, whose keys contain their arguments.</summary>
internal sealed partial class ColumnRules
{
    private const int MaxLength = 1_000_000;

    private readonly List<(NameFilter Columns, ColumnRule Rule)> _rules = [];

    /// <exception cref="ConfigException">A key or an expression is invalid.</exception>
    public ColumnRules(IReadOnlyDictionary<string, string> configs)
    {
        // Masks sort before truncations, and so take precedence.
        var rules = configs.Where(pair => IsRule(pair.Key)).OrderBy(pair => pair.Key, StringComparer.Ordinal).ToList();
        foreach (var (key, columns) in rules)
            _rules.Add((new NameFilter(key, columns), Parse(key, columns)));
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', rules))), 0, sizeof(uint));
        Summary = rules.Count == 0 ? "" : $"{hash} {string.Join(',', rules.Select(rule => rule.Value))}";
    }

    /// <summary>A text for the offset that changes with the rules: a hash, because a key can contain a salt, and the columns.</summary>
    public string Summary { get; }

    /// <summary>Returns the columns of the rules that have a <see cref="Summary"/>.</summary>
    public static NameFilter ColumnsOf(string summary) => new("column.mask", summary[(summary.IndexOf(' ', StringComparison.Ordinal) + 1)..]);

    public IEnumerable<NameFilter> Masks => _rules.Where(entry => entry.Rule.IsMask).Select(entry => entry.Columns);

    public static bool IsRule(string key) =>
        key.StartsWith("column.mask.", StringComparison.Ordinal) || key.StartsWith("column.truncate.", StringComparison.Ordinal);

    /// <summary>
    /// Returns the tables whose masks and column filters apply to a table's rows: itself, its parents, and the original of an online schema change's copy.
    /// </summary>
    public static TableName[] TablesOf(TableDefinition table) => [table.Name, .. table.Parents, .. SchemaChangeCopies.OriginalsOf(table.Name)];

    /// <summary>Returns the rule for any of a column's fully qualified names, or null.</summary>
    public ColumnRule? Find(string[] names) => _rules.Find(entry => Array.Exists(names, entry.Columns.Matches)).Rule;

    private static ColumnRule Parse(string key, string columns)
    {
        var groups = RuleKey().Match(key).Groups;
        if (int.TryParse(groups["mask"].Value, CultureInfo.InvariantCulture, out var length) && length <= MaxLength)
        {
            var mask = new string('*', length);
            return new(new("masked", "true"), (_, _) => mask);
        }
        if (int.TryParse(groups["truncate"].Value, CultureInfo.InvariantCulture, out length))
            return new(new("truncateLength", groups["truncate"].Value), (value, _) => Truncate(value, length));
        var algorithm = groups["algorithm"].Value.Replace("-", "", StringComparison.Ordinal).ToUpperInvariant();
        if (algorithm is not ("MD5" or "SHA1" or "SHA256" or "SHA384" or "SHA512"))
        {
            throw new ConfigException(
                key,
                columns,
                "The key must be column.truncate.to.N.chars, column.mask.with.N.chars or column.mask.hash[.v2].ALGORITHM.with.salt.SALT, "
                    + "with the algorithm MD5, SHA-1, SHA-256, SHA-384 or SHA-512"
            );
        }
        var (salt, isPlain) = (Encoding.UTF8.GetBytes(groups["salt"].Value), groups["v2"].Success);
        return new(new("masked", "true"), (value, declaredLength) =>
        {
            if (value is not string text)
                return null;
            byte[] input = [.. salt, .. isPlain ? Encoding.UTF8.GetBytes(text) : SerializeAsJava(text)];
            return Truncate(Convert.ToHexStringLower(CryptographicOperations.HashData(new(algorithm), input)), declaredLength ?? int.MaxValue);
        });
    }

    private static object? Truncate(object? value, int length) =>
        value switch
        {
            string text when text.Length > length => text[..(length > 0 && char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)],
            byte[] bytes when bytes.Length > length => bytes[..length],
            _ => value,
        };

    // Version 1 hashes a string in Java's object serialization format, which uses modified UTF-8.
    private static byte[] SerializeAsJava(string text)
    {
        List<byte> bytes = [];
        foreach (var unit in text)
        {
            if (unit is > '\0' and < '\u0080')
                bytes.Add((byte)unit);
            else if (unit < 0x800)
                bytes.AddRange((byte)(0xC0 | (unit >> 6)), (byte)(0x80 | (unit & 0x3F)));
            else
                bytes.AddRange((byte)(0xE0 | (unit >> 12)), (byte)(0x80 | ((unit >> 6) & 0x3F)), (byte)(0x80 | (unit & 0x3F)));
        }
        Span<byte> length = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(length, bytes.Count);
        return bytes.Count <= ushort.MaxValue ? [0xAC, 0xED, 0, 5, 0x74, .. length[^2..], .. bytes] : [0xAC, 0xED, 0, 5, 0x7C, .. length, .. bytes];
    }

    [GeneratedRegex(
        @"^column\.(?:truncate\.to\.(?<truncate>\d+)\.chars|mask\.with\.(?<mask>\d+)\.chars"
            + @"|mask\.hash\.(?<v2>v2\.)?(?<algorithm>[^.]+)\.with\.salt\.(?<salt>.+))$"
    )]
    private static partial Regex RuleKey();
}
