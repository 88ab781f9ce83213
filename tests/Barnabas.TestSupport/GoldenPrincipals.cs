using System.Text.RegularExpressions;

namespace Barnabas.Tests.Support;

/// <summary>Reads the files that tests/golden/GoldenPrincipals.java wrote. A result is "=" and the name, or "!" if Java failed.</summary>
public static partial class GoldenPrincipals
{
    /// <summary>Asserts that the last field of every row equals what is computed from the row.</summary>
    public static void Compare(string file, Func<string[], string> compute)
    {
        var lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, file));
        Assert.NotEmpty(lines);
        List<string> differences = [];
        foreach (var line in lines)
        {
            var row = Array.ConvertAll(line.Split('\t'), field => Escape().Replace(field, escape => $"{(char)Convert.ToInt32(escape.Value[1..], 16)}"));
            if (compute(row) is var actual && actual != row[^1])
                differences.Add($"{line}\tbut got {string.Concat(actual.Select(next => next is > ' ' and < '\u007F' ? $"{next}" : $"%{(int)next:X4}"))}");
        }
        Assert.True(differences.Count == 0, $"{differences.Count} of {lines.Length} rows differ:\n{string.Join('\n', differences.Take(25))}");
    }

    [GeneratedRegex("%[0-9A-F]{4}")]
    private static partial Regex Escape();
}
