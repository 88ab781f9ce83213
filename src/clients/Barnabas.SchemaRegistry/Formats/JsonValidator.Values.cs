using System.Text.Json;

namespace Barnabas.SchemaRegistry.Formats;

// Checks on individual values.
internal sealed partial class JsonValidator
{
    private static bool Is(JsonElement data, string type) =>
        data.ValueKind switch
        {
            JsonValueKind.Number => type == "number" || (type == "integer" && IsMultiple(data, null)),
            JsonValueKind.True or JsonValueKind.False => type == "boolean",
            JsonValueKind.String => type == "string",
            JsonValueKind.Array => type == "array",
            JsonValueKind.Object => type == "object",
            _ => type == "null",
        };

    private static bool IsTrue(JsonElement schema, string keyword) => schema.TryGetProperty(keyword, out var value) && value.ValueKind == JsonValueKind.True;

    private static int Compare(JsonElement a, JsonElement b) =>
        a.TryGetDecimal(out var left) && b.TryGetDecimal(out var right) ? left.CompareTo(right) : a.GetDouble().CompareTo(b.GetDouble());

    // A null divisor means 1.
    private static bool IsMultiple(JsonElement data, JsonElement? divisor)
    {
        var by = 1m;
        if (data.TryGetDecimal(out var value) && (divisor is null || divisor.Value.TryGetDecimal(out by)))
            return by != 0 && value % by == 0;
        var quotient = data.GetDouble() / (divisor?.GetDouble() ?? 1);
        return double.IsFinite(quotient) && quotient == Math.Floor(quotient);
    }

    // String length is measured in code points.
    private static int Length(JsonElement text) => text.GetString()!.EnumerateRunes().Count();

    private static bool AreUnique(JsonElement array)
    {
        var seen = new HashSet<JsonElement>(ValueComparer.Instance);
        return array.EnumerateArray().All(seen.Add);
    }

    private sealed class ValueComparer : IEqualityComparer<JsonElement>
    {
        public static readonly ValueComparer Instance = new();

        public bool Equals(JsonElement x, JsonElement y) => JsonElement.DeepEquals(x, y);

        public int GetHashCode(JsonElement value) =>
            value.ValueKind switch
            {
                JsonValueKind.String => value.GetString()!.GetHashCode(StringComparison.Ordinal),
                JsonValueKind.Number => value.GetDouble().GetHashCode(),
                JsonValueKind.Array => value.EnumerateArray().Aggregate(1, (hash, item) => HashCode.Combine(hash, GetHashCode(item))),
                JsonValueKind.Object => value.EnumerateObject().Aggregate(2, (hash, member) => hash ^ HashCode.Combine(member.Name, GetHashCode(member.Value))),
                var kind => (int)kind,
            };
    }
}
