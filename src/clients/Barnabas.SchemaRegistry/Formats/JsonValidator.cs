using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.SchemaRegistry.Rest;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>
/// Validates JSON against a JSON Schema. Supports drafts 4 to 7 and the equivalent keywords of 2019-09 and 2020-12. Ignores <c>format</c>. Thread-safe.
/// </summary>
internal sealed partial class JsonValidator(JsonSchemaSet schemas)
{
    // Limits the work per record, which can explode with nested alternatives.
    private const int MaxSteps = 1_000_000;
    private static readonly TimeSpan s_patternTime = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<string, Regex> _patterns = new();

    /// <exception cref="InvalidDataException">The JSON does not match the schema, or the schema cannot be evaluated.</exception>
    public void Require(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        using var document = JsonDocument.ParseValue(ref reader);
        if (FindProblem(document.RootElement) is { } problem)
            throw new InvalidDataException($"schema validation failed: {problem}");
    }

    /// <summary>Returns the first violation, such as <c>/lines/0/count is less than 1</c>, or null if the data is valid.</summary>
    /// <exception cref="InvalidDataException">The schema cannot be evaluated.</exception>
    public string? FindProblem(JsonElement data)
    {
        var steps = 0;
        return Check(schemas.Root, data, ref steps) is { } problem
            ? problem.StartsWith('/')
                ? problem
                : $"it{problem}"
            : null;
    }

    private string? Check(JsonSchemaPart part, JsonElement data, ref int steps)
    {
        if (++steps > MaxSteps || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new InvalidDataException("schema validation takes too many steps");
        var schema = part.Schema;
        if (schema.ValueKind == JsonValueKind.False)
            return " is not allowed";
        if (schema.ValueKind != JsonValueKind.Object)
            return null;
        if (schema.TryGetProperty("$ref", out var reference))
        {
            var problem = Check(schemas.Find(reference.GetString()!, part.Base), data, ref steps);
            if (problem is not null || schemas.IsReferenceAlone)
                return problem;
        }
        foreach (var keyword in schema.EnumerateObject())
        {
            var problem = CheckAny(keyword.Name, keyword.Value, part, data, ref steps)
                ?? data.ValueKind switch
                {
                    JsonValueKind.Number => CheckNumber(keyword.Name, keyword.Value, schema, data),
                    JsonValueKind.String => CheckString(keyword.Name, keyword.Value, data),
                    JsonValueKind.Array => CheckArray(keyword.Name, keyword.Value, part, data, ref steps),
                    JsonValueKind.Object => CheckObject(keyword.Name, keyword.Value, part, data, ref steps),
                    _ => null,
                };
            if (problem is not null)
                return problem;
        }
        return null;
    }

    private string? Check(JsonElement schema, JsonSchemaPart outer, JsonElement data, ref int steps) =>
        Check(new(schema, schemas.AddressOf(schema, outer.Base)), data, ref steps);

    private string? CheckAny(string keyword, JsonElement value, JsonSchemaPart part, JsonElement data, ref int steps)
    {
        switch (keyword)
        {
            case "type":
                string[] types = value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray().Select(type => type.GetString()!)] : [value.GetString()!];
                return types.Any(type => Is(data, type)) ? null : $" is not of type {string.Join(" or ", types)}";
            case "enum":
                return value.EnumerateArray().Any(allowed => JsonElement.DeepEquals(allowed, data)) ? null : " is not one of the enum values";
            case "const":
                return JsonElement.DeepEquals(value, data) ? null : $" is not {value.GetRawText()}";
            case "allOf":
                foreach (var all in value.EnumerateArray())
                {
                    if (Check(all, part, data, ref steps) is { } problem)
                        return problem;
                }
                return null;
            case "anyOf" or "oneOf":
                var fitting = 0;
                foreach (var one in value.EnumerateArray())
                    fitting += Check(one, part, data, ref steps) is null ? 1 : 0;
                if (fitting == 0)
                    return $" matches no schema in {keyword}";
                return fitting > 1 && keyword == "oneOf" ? " matches more than one schema in oneOf" : null;
            case "not":
                return Check(value, part, data, ref steps) is null ? " must not match the 'not' schema" : null;
            case "if":
                var branch = Check(value, part, data, ref steps) is null ? "then" : "else";
                return part.Schema.TryGetProperty(branch, out var next) ? Check(next, part, data, ref steps) : null;
            case "unevaluatedProperties" or "unevaluatedItems" or "$dynamicRef" or "$recursiveRef":
                throw new InvalidDataException($"the schema keyword '{keyword}' is not supported");
            default:
                return null;
        }
    }

    private static string? CheckNumber(string keyword, JsonElement limit, JsonElement schema, JsonElement data) =>
        keyword switch
        {
            "maximum" when Compare(data, limit) > 0 || (IsTrue(schema, "exclusiveMaximum") && Compare(data, limit) == 0) => $" is more than {limit}",
            "minimum" when Compare(data, limit) < 0 || (IsTrue(schema, "exclusiveMinimum") && Compare(data, limit) == 0) => $" is less than {limit}",
            "exclusiveMaximum" when limit.ValueKind == JsonValueKind.Number && Compare(data, limit) >= 0 => $" is not less than {limit}",
            "exclusiveMinimum" when limit.ValueKind == JsonValueKind.Number && Compare(data, limit) <= 0 => $" is not more than {limit}",
            "multipleOf" when !IsMultiple(data, limit) => $" is not a multiple of {limit}",
            _ => null,
        };

    private string? CheckString(string keyword, JsonElement value, JsonElement data) =>
        keyword switch
        {
            "maxLength" when Length(data) > value.GetDouble() => $" is longer than {value}",
            "minLength" when Length(data) < value.GetDouble() => $" is shorter than {value}",
            "pattern" when !Matches(value.GetString()!, data.GetString()!) => $" does not match {value}",
            _ => null,
        };

    private string? CheckArray(string keyword, JsonElement value, JsonSchemaPart part, JsonElement data, ref int steps)
    {
        switch (keyword)
        {
            case "maxItems" when data.GetArrayLength() > value.GetDouble():
                return $" has more than {value} items";
            case "minItems" when data.GetArrayLength() < value.GetDouble():
                return $" has fewer than {value} items";
            case "uniqueItems" when value.ValueKind == JsonValueKind.True && !AreUnique(data):
                return " has duplicate items";
            case "prefixItems":
            case "items" when value.ValueKind == JsonValueKind.Array:
                return CheckItems(data, 0, value.GetArrayLength(), index => value[index], part, ref steps);
            case "items":
                var from = part.Schema.TryGetProperty("prefixItems", out var prefix) ? prefix.GetArrayLength() : 0;
                return CheckItems(data, from, int.MaxValue, _ => value, part, ref steps);
            case "additionalItems" when part.Schema.TryGetProperty("items", out var items) && items.ValueKind == JsonValueKind.Array:
                return CheckItems(data, items.GetArrayLength(), int.MaxValue, _ => value, part, ref steps);
            case "contains":
                var found = 0;
                foreach (var item in data.EnumerateArray())
                    found += Check(value, part, item, ref steps) is null ? 1 : 0;
                if (found < (part.Schema.TryGetProperty("minContains", out var min) ? min.GetDouble() : 1))
                    return " has too few items that match 'contains'";
                return part.Schema.TryGetProperty("maxContains", out var max) && found > max.GetDouble() ? " has too many items that match 'contains'" : null;
            default:
                return null;
        }
    }

    private string? CheckItems(JsonElement data, int from, int until, Func<int, JsonElement> schemaOf, JsonSchemaPart part, ref int steps)
    {
        var index = -1;
        foreach (var item in data.EnumerateArray())
        {
            if (++index >= from && index < until && Check(schemaOf(index), part, item, ref steps) is { } problem)
                return $"/{index}{problem}";
        }
        return null;
    }

    private string? CheckObject(string keyword, JsonElement value, JsonSchemaPart part, JsonElement data, ref int steps)
    {
        switch (keyword)
        {
            case "maxProperties" when data.GetPropertyCount() > value.GetDouble():
                return $" has more than {value} properties";
            case "minProperties" when data.GetPropertyCount() < value.GetDouble():
                return $" has fewer than {value} properties";
            case "required" when value.ValueKind == JsonValueKind.Array:
                return Missing(value, data);
            case "properties" or "patternProperties" or "additionalProperties" or "propertyNames":
                foreach (var member in data.EnumerateObject())
                {
                    if (CheckMember(keyword, value, part, member, ref steps) is { } problem)
                        return $"/{member.Name}{problem}";
                }
                return null;
            case "dependencies" or "dependentRequired" or "dependentSchemas":
                foreach (var dependency in value.EnumerateObject())
                {
                    var needed = dependency.Value;
                    if (!data.TryGetProperty(dependency.Name, out _))
                        continue;
                    var problem = needed.ValueKind == JsonValueKind.Array ? Missing(needed, data) : Check(needed, part, data, ref steps);
                    if (problem is not null)
                        return problem;
                }
                return null;
            default:
                return null;
        }
    }

    private string? CheckMember(string keyword, JsonElement value, JsonSchemaPart part, JsonProperty member, ref int steps)
    {
        switch (keyword)
        {
            case "properties":
                return value.TryGetProperty(member.Name, out var own) ? Check(own, part, member.Value, ref steps) : null;
            case "patternProperties":
                foreach (var pattern in value.EnumerateObject())
                {
                    if (Matches(pattern.Name, member.Name) && Check(pattern.Value, part, member.Value, ref steps) is { } problem)
                        return problem;
                }
                return null;
            case "additionalProperties":
                return IsKnown(part.Schema, member.Name) ? null : Check(value, part, member.Value, ref steps);
            default:
                var name = JsonSerializer.SerializeToElement(member.Name, RegistryJson.Default.String);
                return Check(value, part, name, ref steps) is null ? null : " has a name that is not allowed";
        }
    }

    private bool IsKnown(JsonElement schema, string name) =>
        (schema.TryGetProperty("properties", out var properties) && properties.TryGetProperty(name, out _))
        || (schema.TryGetProperty("patternProperties", out var patterns) && patterns.EnumerateObject().Any(pattern => Matches(pattern.Name, name)));

    private static string? Missing(JsonElement names, JsonElement data)
    {
        foreach (var name in names.EnumerateArray())
        {
            if (!data.TryGetProperty(name.GetString()!, out _))
                return $" lacks '{name}'";
        }
        return null;
    }

    private bool Matches(string pattern, string text) => _patterns.GetOrAdd(pattern, Compile).IsMatch(text);

    private static Regex Compile(string pattern)
    {
        try
        {
            return new(pattern, RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
        }
        catch (NotSupportedException)
        {
            // Lookarounds and backreferences need the backtracking engine, which can be slow.
            return new(pattern, RegexOptions.CultureInvariant, s_patternTime);
        }
    }
}
