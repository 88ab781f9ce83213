using System.Globalization;

namespace Barnabas.Tests.Support;

/// <summary>
/// Generates JSON objects whose optional fields vary, and models the table <c>t</c> that results from writing them one at a time. The columns are the key
/// <c>id</c>, and <c>a</c> to <c>d</c>. The column <c>b</c> defaults to 7, and <c>d</c> to 9.
/// </summary>
/// <param name="random">The source of the fields and values.</param>
/// <param name="mode">The sink's <c>insert.mode</c>. An update expects the rows 0 to 4 with their defaults.</param>
public sealed class SparseRows(Random random, string mode)
{
    /// <summary>Selects the rows in the format of <see cref="Expected"/>.</summary>
    public const string Columns = "id, coalesce(a, -1), coalesce(b, -1), coalesce(c, -1), coalesce(d, -1)";

    private readonly SortedDictionary<int, int[]> _rows = new(Enumerable.Range(0, mode == "update" ? 5 : 0).ToDictionary(id => id, _ => Defaults));
    private int _count;

    /// <summary>The rows in key order, with bars between the columns and -1 for null.</summary>
    public IEnumerable<string> Expected => _rows.Select(row => $"{row.Key}|{string.Join('|', row.Value)}");

    private static int[] Defaults => [-1, 7, -1, 9];

    /// <summary>Returns the next object, and applies it to the model.</summary>
    public string Next()
    {
        var id = mode == "insert" ? _count : random.Next(Math.Min(8 + (_count / 3), mode == "update" ? 6 : int.MaxValue));
        _count++;
        var row = _rows.GetValueOrDefault(id) ?? Defaults;
        if (mode != "update")
            _rows[id] = row;
        // The database considers a quoted key equal to the number.
        List<string> fields = [random.Next(8) == 0 ? $"\"id\":\"{id}\"" : $"\"id\":{id}"];
        foreach (var column in Enumerable.Range(0, row.Length).Where(_ => random.Next(2) == 0))
        {
            row[column] = random.Next(5) == 0 ? -1 : random.Next(100);
            var name = (char)((random.Next(8) == 0 ? 'A' : 'a') + column);
            fields.Insert(random.Next(fields.Count + 1), $"\"{name}\":{(row[column] < 0 ? "null" : row[column].ToString(CultureInfo.InvariantCulture))}");
        }
        return $"{{{string.Join(',', fields)}}}";
    }
}
