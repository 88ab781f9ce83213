using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>
/// The validation of one value. Each check returns the first violation, or null. If <c>evaluated</c> is not null, a check adds the positions of the items or
/// properties that it covered, which the <c>unevaluated*</c> keywords need.
/// </summary>
internal sealed partial class JsonEvaluation(JsonSchemaSet schemas, int dataBytes)
{
    private const int MaxDepth = 1000;
    private const int BytesPerStep = 32;

    private readonly List<JsonSchemaResource> _dynamicScope = [];

    // Limits the work per record, which can explode with nested alternatives.
    private long _remainingSteps = 4_000_000 + (32L * dataBytes);
    private TimeSpan _patternTime;

    /// <summary>Returns the first violation, such as <c>/lines/0/count is less than 1</c>, or null if the data is valid.</summary>
    /// <exception cref="InvalidDataException">The schema cannot be evaluated.</exception>
    public static string? Run(JsonSchemaSet schemas, JsonSchemaPart schema, JsonElement data) =>
        new JsonEvaluation(schemas, JsonValues.SizeOf(data)).Check(schema, data, null);

    private string? Check(JsonSchemaPart schema, JsonElement data, HashSet<int>? evaluated)
    {
        if (_dynamicScope.Count > MaxDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new InvalidDataException("schema validation is nested too deeply");
        if (schema.IsFalse)
            return Charge(" is not allowed");
        Spend(1 + schema.Members.Count + (JsonValues.SizeOf(data) / BytesPerStep));
        HashSet<int>? own = evaluated is not null || (schema["unevaluatedItems"] ?? schema["unevaluatedProperties"]) is not null ? [] : null;
        _dynamicScope.Add(schema.Resource);
        var problem = schema.IsReferenceAlone ? CheckKeyword("$ref", schema["$ref"]!, schema, data, own) : CheckKeywords(schema, data, own);
        _dynamicScope.RemoveAt(_dynamicScope.Count - 1);
        if (problem is not null)
            return Charge(problem);
        evaluated?.UnionWith(own!);
        return null;
    }

    private string? CheckKeywords(JsonSchemaPart schema, JsonElement data, HashSet<int>? evaluated)
    {
        foreach (var (keyword, value) in schema.Members)
        {
            if (CheckKeyword(keyword, value, schema, data, evaluated) is { } problem)
                return problem;
        }
        return data.ValueKind switch
        {
            JsonValueKind.Array => CheckArray(schema, data, evaluated),
            JsonValueKind.Object => CheckObject(schema, data, evaluated),
            _ => null,
        };
    }

    private string? CheckKeyword(string keyword, JsonSchemaPart value, JsonSchemaPart schema, JsonElement data, HashSet<int>? evaluated) =>
        keyword switch
        {
            "$ref" or "$dynamicRef" or "$recursiveRef" when value.Text is { } reference => Check(Resolve(keyword, Charge(reference), schema), data, evaluated),
            "type" => JsonValues.HasType(data, value.Names) ? null : $" is not of type {string.Join(" or ", value.Names)}",
            "enum" => value.ItemKeys.Contains(KeyOf(data)) ? null : " is not one of the enum values",
            "const" => value.Key == KeyOf(data) ? null : $" is not {SchemaRegistryException.Quote(Charge(value.Schema.GetRawText()))}",
            "allOf" or "anyOf" or "oneOf" => CheckCombination(keyword, value.Items, data, evaluated),
            "not" => Check(value, data, null) is null ? " must not match the 'not' schema" : null,
            "if" => schema[Check(value, data, evaluated) is null ? "then" : "else"] is { } branch ? Check(branch, data, evaluated) : null,
            "maximum" or "minimum" or "exclusiveMaximum" or "exclusiveMinimum" or "multipleOf" => CheckNumber(keyword, value, schema, data),
            "maxLength" or "minLength" or "pattern" when data.ValueKind == JsonValueKind.String => CheckString(keyword, value, data.GetString()!),
            _ => null,
        };

    private string? CheckCombination(string keyword, IReadOnlyList<JsonSchemaPart> branches, JsonElement data, HashSet<int>? evaluated)
    {
        var matches = 0;
        foreach (var branch in branches)
        {
            var problem = Check(branch, data, evaluated);
            if (problem is null ? keyword == "anyOf" && evaluated is null : keyword == "allOf")
                return problem;
            matches += problem is null ? 1 : 0;
        }
        return (keyword, matches) switch
        {
            (not "allOf", 0) => $" matches no schema in {keyword}",
            ("oneOf", > 1) => " matches more than one schema in oneOf",
            _ => null,
        };
    }

    // A dynamic reference resolves to the outermost resource that declares the same anchor as its static target.
    private JsonSchemaPart Resolve(string keyword, string reference, JsonSchemaPart schema)
    {
        var target = schemas.Find(reference, schema);
        if (keyword == "$ref")
            return target;
        Spend(_dynamicScope.Count);
        var anchor = keyword == "$dynamicRef" ? reference[(reference.IndexOf('#') + 1)..] : "";
        return IsAnchor(target) ? _dynamicScope.Select(resource => resource.Anchors.GetValueOrDefault(anchor)).FirstOrDefault(IsAnchor) ?? target : target;

        bool IsAnchor(JsonSchemaPart? part) => keyword == "$dynamicRef" ? part?["$dynamicAnchor"]?.Text == anchor : part?["$recursiveAnchor"]?.IsTrue == true;
    }

    private string? CheckNumber(string keyword, JsonSchemaPart value, JsonSchemaPart schema, JsonElement data)
    {
        if (data.ValueKind != JsonValueKind.Number || value.Number is not { } limit)
            return null;
        var number = ExactNumber.Of(data);
        Spend(number.Digits + limit.Digits);
        var order = number.CompareTo(limit);
        return keyword switch
        {
            "maximum" when order > 0 || (order == 0 && schema["exclusiveMaximum"] is { IsTrue: true }) => $" is more than {value}",
            "minimum" when order < 0 || (order == 0 && schema["exclusiveMinimum"] is { IsTrue: true }) => $" is less than {value}",
            "exclusiveMaximum" when order >= 0 => $" is not less than {value}",
            "exclusiveMinimum" when order <= 0 => $" is not more than {value}",
            "multipleOf" when !number.IsMultipleOf(limit) => $" is not a multiple of {value}",
            _ => null,
        };
    }

    // String length is measured in code points.
    private string? CheckString(string keyword, JsonSchemaPart value, string text) =>
        keyword switch
        {
            "maxLength" when text.EnumerateRunes().Count() > value.Integer => $" is longer than {value}",
            "minLength" when text.EnumerateRunes().Count() < value.Integer => $" is shorter than {value}",
            "pattern" when value.Text is { } pattern && !schemas.Patterns.IsMatch(pattern, text, ref _patternTime) => $" does not match {value}",
            _ => null,
        };

    private string KeyOf(JsonElement data)
    {
        Spend(data.ValueKind == JsonValueKind.String ? 1 : JsonValues.SizeOf(data));
        return JsonValues.KeyOf(data);
    }

    // Counts the work of building or hashing a string.
    private string Charge(string text)
    {
        Spend(1 + (text.Length / BytesPerStep));
        return text;
    }

    private void Spend(int steps)
    {
        if ((_remainingSteps -= steps) < 0)
            throw new InvalidDataException("schema validation takes too many steps");
    }
}
