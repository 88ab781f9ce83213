using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Sql.Tables;

/// <summary>Gives the nested values of a column their types, as if they were fields, and adds them to the scanner's statistics.</summary>
internal sealed partial class NestedValues(Column column, FieldScanner scanner)
{
    private readonly (Column Type, TopicField Field, string[] Steps)[] _paths =
    [
        .. column.NestedColumns.Select(nested =>
            (
                nested,
                scanner.Add(Column.NestedName(column.Field, nested.Name)),
                Path().Match(nested.Name).Groups["step"].Captures.Select(step => step.Value.Trim('"')).ToArray()
            )
        ),
    ];

    private readonly List<(int Start, int Length, string Json)> _changes = [];

    public static bool IsPath(string path) => Path().IsMatch(path);

    /// <summary>Rewrites the values for their types. Returns false if one that does not fit, or a cell that is not JSON, has become null.</summary>
    public bool Convert(ref Cell cell)
    {
        if (cell.Kind == CellKind.Null)
            return true;
        try
        {
            FindChanges(cell.Bytes);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            cell = default;
            return false;
        }
        _changes.Sort();
        var (shift, end) = (0, 0);
        foreach (var (start, length, json) in _changes)
        {
            // Two paths can name the same value, or one inside the other.
            if (start < end)
                continue;
            var text = cell.Bytes.Span;
            cell = Cell.OfText((byte[])[.. text[..(start + shift)], .. Encoding.ASCII.GetBytes(json), .. text[(start + shift + length)..]]);
            (shift, end) = (shift + json.Length - length, start + length);
        }
        return !_changes.Exists(change => change.Json == "null");
    }

    private static JsonElement Step(JsonElement parent, string step) =>
        parent.ValueKind switch
        {
            JsonValueKind.Object when parent.TryGetProperty(step, out var member) => member,
            JsonValueKind.Array when int.TryParse(step, NumberStyles.None, null, out var index) && index < parent.GetArrayLength() => parent[index],
            _ => default,
        };

    [GeneratedRegex("""\A\$(\.(?<step>"[^"]*"|[^.\["]+)|\[(?<step>\d+)\])+\z""")]
    private static partial Regex Path();

    private void FindChanges(ReadOnlyMemory<byte> json)
    {
        _changes.Clear();
        using var document = JsonDocument.Parse(json, ConverterLimits.Json);
        foreach (var (type, field, steps) in _paths)
        {
            if (steps.Aggregate(document.RootElement, Step) is not { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } value)
                continue;
            var text = JsonMarshal.GetRawUtf8Value(value);
            json.Span.Overlaps(text, out var start);
            field.Kind = FieldScanner.KindOf(text);
            field.Count();
            if (type.Type == ColumnType.Real && value.ValueKind is JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False)
                continue;
            Cell.TryConvert(field.Kind, json.Slice(start, text.Length), type, out var cell);
            var replacement = cell.Kind switch
            {
                CellKind.Text => null,
                CellKind.Real when double.IsFinite(cell.Real) => cell.Real.ToString(CultureInfo.InvariantCulture),
                // An expression has no collation, so a time needs the notation of datetime().
                CellKind.Instant => $"\"{Instants.ToDateTime(cell.Bits).ToString("yyyy-MM-dd HH:mm:ss.FFF", CultureInfo.InvariantCulture)}\"",
                _ => "null",
            };
            if (replacement is not null)
                _changes.Add((start, text.Length, replacement));
        }
    }
}
