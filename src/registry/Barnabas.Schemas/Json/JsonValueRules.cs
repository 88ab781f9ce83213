using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Json;

/// <summary>The compatibility rules for bounds, patterns and enums. The reader may relax or remove each of them.</summary>
internal sealed class JsonValueRules(JsonCompatibility comparison, JsonSchemaPart reader, JsonSchemaPart writer, JsonLocation at)
{
    /// <summary>Checks a pair of keywords such as <c>maxLength</c> and <c>minLength</c>. A minimum of 0 is the default.</summary>
    public JsonProblem[] CheckSize(string unit) =>
        [
            .. CheckBound($"max{unit}", $"MAX_{unit.ToUpperInvariant()}", isUpper: true),
            .. reader[$"min{unit}"]?.Integer == 0 ? [] : CheckBound($"min{unit}", $"MIN_{unit.ToUpperInvariant()}", isUpper: false),
        ];

    /// <summary>Checks the number of items that must match <c>contains</c>. A minimum of 1 is the default.</summary>
    public JsonProblem[] CheckContains()
    {
        if (reader["contains"] is null || writer["contains"] is null)
            return CheckSize("Contains");
        var isIncreased = (reader["minContains"]?.Integer ?? 1) > (writer["minContains"]?.Integer ?? 1);
        return [.. CheckBound("maxContains", "MAX_CONTAINS", isUpper: true), .. isIncreased ? Report("MIN_CONTAINS_INCREASED", "minContains") : []];
    }

    public JsonProblem[] CheckNumber() =>
        [
            .. CheckBound("maximum", "MAXIMUM", isUpper: true),
            .. CheckBound("minimum", "MINIMUM", isUpper: false),
            .. CheckBound("exclusiveMaximum", "EXCLUSIVE_MAXIMUM", isUpper: true),
            .. CheckBound("exclusiveMinimum", "EXCLUSIVE_MINIMUM", isUpper: false),
            .. CheckMultiple(),
        ];

    public JsonProblem[] CheckPattern() =>
        reader["pattern"]?.Text is { } pattern && comparison.Charge(pattern) != writer["pattern"]?.Text
            ? Report(writer["pattern"] is null ? "PATTERN_ADDED" : "PATTERN_CHANGED", "pattern")
            : [];

    public JsonProblem[] CheckEnum(string readerKeyword, string writerKeyword)
    {
        if (ValuesOf(writer, writerKeyword).FirstOrDefault(value => !Allows(reader, readerKeyword, value)) is not { } missing)
            return [];
        var rule = ValuesOf(reader, readerKeyword).All(value => Allows(writer, writerKeyword, value)) ? "ENUM_ARRAY_NARROWED" : "ENUM_ARRAY_CHANGED";
        return [new(rule, at.Enter(readerKeyword), $"can be '{missing}' in the writer schema but not in the reader schema")];
    }

    private static IReadOnlyList<JsonSchemaPart> ValuesOf(JsonSchemaPart schema, string keyword) =>
        keyword == "enum" ? schema[keyword]!.Items : [schema[keyword]!];

    private bool Allows(JsonSchemaPart schema, string keyword, JsonSchemaPart value) =>
        keyword == "enum" ? schema[keyword]!.ItemKeys.Contains(comparison.Charge(value.Key)) : schema[keyword]!.Key == comparison.Charge(value.Key);

    private JsonProblem[] CheckBound(string keyword, string rule, bool isUpper) =>
        (NumberOf(reader, keyword), NumberOf(writer, keyword)) switch
        {
            (not null, null) => Report($"{rule}_ADDED", keyword),
            ({ } read, { } written) when isUpper && read.CompareTo(written) < 0 => Report($"{rule}_DECREASED", keyword),
            ({ } read, { } written) when !isUpper && read.CompareTo(written) > 0 => Report($"{rule}_INCREASED", keyword),
            _ => [],
        };

    private JsonProblem[] CheckMultiple() =>
        (NumberOf(reader, "multipleOf"), NumberOf(writer, "multipleOf")) switch
        {
            (not null, null) => Report("MULTIPLE_OF_ADDED", "multipleOf"),
            ({ } read, { } written) when !written.IsMultipleOf(read) => Report(
                read.IsMultipleOf(written) ? "MULTIPLE_OF_EXPANDED" : "MULTIPLE_OF_CHANGED",
                "multipleOf"
            ),
            _ => [],
        };

    private ExactNumber? NumberOf(JsonSchemaPart schema, string keyword)
    {
        var number = ValueOf(schema, keyword)?.Number;
        comparison.Budget.Spend(number?.Digits ?? 0, 0);
        return number;
    }

    // In draft 4, an exclusive bound is a flag on the inclusive one.
    private static JsonSchemaPart? ValueOf(JsonSchemaPart schema, string keyword) =>
        (keyword, schema[keyword]) switch
        {
            ("exclusiveMaximum", { IsTrue: true }) => schema["maximum"],
            ("exclusiveMinimum", { IsTrue: true }) => schema["minimum"],
            var (_, value) => value,
        };

    private JsonProblem[] Report(string rule, string keyword)
    {
        var (read, written) = ((object?)ValueOf(reader, keyword) ?? "none", (object?)ValueOf(writer, keyword) ?? "none");
        return [new(rule, at.Enter(keyword), $"has {keyword} {read} in the reader schema but {written} in the writer schema")];
    }
}
