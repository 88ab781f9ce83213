using System.Text.RegularExpressions;
using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Json;

/// <summary>Checks the keywords and references of every subschema that is reachable from the root. Unknown keywords are allowed.</summary>
internal sealed class JsonSchemaSyntax(JsonSchemaSet schemas)
{
    private static readonly string[] s_types = ["null", "boolean", "integer", "number", "string", "array", "object"];

    private readonly Queue<(JsonSchemaPart Schema, JsonLocation At)> _pending = new([(schemas.Root, JsonLocation.Root)]);
    private readonly HashSet<JsonSchemaPart> _visited = [];
    private readonly WorkBudget _budget = new("check its references");
    private TimeSpan _patternTime;

    /// <exception cref="InvalidSchemaException">The schema is invalid.</exception>
    public static void Validate(JsonSchemaSet schemas) => new JsonSchemaSyntax(schemas).Run();

    private void Run()
    {
        while (_pending.TryDequeue(out var next))
        {
            try
            {
                if (_visited.Add(next.Schema))
                    CheckSchema(next.Schema, next.At);
            }
            catch (InvalidDataException e)
            {
                throw new InvalidSchemaException($"Invalid JSON Schema at {next.At.Pointer}: {e.Message}.", e);
            }
        }
    }

    private void CheckSchema(JsonSchemaPart schema, JsonLocation at)
    {
        if (!schema.IsObject && !IsBoolean(schema))
            throw new InvalidDataException("a schema must be an object or a boolean");
        CheckReferenceChain(schema);
        foreach (var (keyword, value) in schema.Members.Where(member => !schema.IsReferenceAlone || member.Key == "$ref"))
        {
            if (FindExpectation(keyword, value, schema) is { } expected)
                throw new InvalidDataException($"'{keyword}' must be {expected}, not {SchemaJson.Abbreviate(value.Schema)}");
            foreach (
                var pattern in keyword switch
                {
                    "pattern" => [value.Text!],
                    "patternProperties" => value.Members.Keys,
                    _ => [],
                }
            )
                CheckPattern(pattern);
            foreach (var subschema in ListSubschemas(keyword, value, at.Enter(keyword)))
                _pending.Enqueue(subschema);
        }
    }

    private static string? FindExpectation(string keyword, JsonSchemaPart value, JsonSchemaPart schema) =>
        keyword switch
        {
            "type" when !(value.IsArray ? value.Items : [value]).All(type => s_types.Contains(type.Text)) => $"one or more of {string.Join(", ", s_types)}",
            "$ref" or "$dynamicRef" or "$recursiveRef" or "$id" or "$schema" or "title" or "description" or "pattern" when value.Text is null => "a string",
            "maximum" or "minimum" when value.Number is null => "a number",
            "exclusiveMaximum" or "exclusiveMinimum" when value.Number is null && !IsBoolean(value) => "a number",
            "multipleOf" when value.Number is not { Significand.Sign: > 0 } => "a positive number",
            "maxLength"
            or "minLength"
            or "maxItems"
            or "minItems"
            or "maxProperties"
            or "minProperties"
            or "maxContains"
            or "minContains" when value.Integer is not >= 0 => "a non-negative integer",
            "uniqueItems" when !IsBoolean(value) => "a boolean",
            "enum" or "allOf" or "anyOf" or "oneOf" or "prefixItems" when !value.IsArray => "an array",
            "properties" or "patternProperties" or "dependencies" or "dependentRequired" or "dependentSchemas" when !value.IsObject => "an object",
            // Draft 3's "required": true is still common on scalar properties, where it has no effect.
            "required" when !IsStringArray(value) && schema["type"]?.Names.Contains("object") != false => "an array of strings",
            "dependentRequired" when !value.Members.Values.All(IsStringArray) => "an object of string arrays",
            _ => null,
        };

    private IEnumerable<(JsonSchemaPart, JsonLocation)> ListSubschemas(string keyword, JsonSchemaPart value, JsonLocation at) =>
        keyword switch
        {
            "$ref" or "$dynamicRef" or "$recursiveRef" => [(Resolve(value), at)],
            "allOf" or "anyOf" or "oneOf" or "prefixItems" or "items" when value.IsArray => value.Items.Select((item, index) => (item, at.Enter($"{index}"))),
            "properties" or "patternProperties" or "dependentSchemas" => value.Members.Select(member => (member.Value, at.Enter(member.Key))),
            "dependencies" => value.Members.Where(member => !IsStringArray(member.Value)).Select(member => (member.Value, at.Enter(member.Key))),
            "not" or "if" or "then" or "else" or "items" or "contains" or "propertyNames" => [(value, at)],
            "additionalItems" or "additionalProperties" or "unevaluatedItems" or "unevaluatedProperties" => [(value, at)],
            _ => [],
        };

    private void CheckReferenceChain(JsonSchemaPart schema)
    {
        for (var length = 1; schema["$ref"] is { Text: { } text } reference; length++)
        {
            if (length > SchemaLimits.MaxReferenceDepth)
                throw new InvalidDataException($"the chain of $ref keywords is circular or longer than {SchemaLimits.MaxReferenceDepth}");
            _budget.Spend(1 + (text.Length / 32), 0);
            schema = Resolve(reference);
        }
    }

    private JsonSchemaPart Resolve(JsonSchemaPart reference)
    {
        try
        {
            return schemas.Find(reference.Text!, reference);
        }
        catch (InvalidDataException e) when (reference.Text is not ['#', ..])
        {
            throw new InvalidDataException($"{e.Message}. URLs and files are never read: register that schema and list it in 'references'", e);
        }
    }

    private void CheckPattern(string pattern)
    {
        try
        {
            schemas.Patterns.CheckSyntax(pattern, ref _patternTime);
        }
        catch (InvalidDataException e) when (e.InnerException is RegexParseException parse && MayBeValidInJava(parse.Error))
        {
            // Clients validate with their own engines, so the registry must be able to store the pattern.
            return;
        }
    }

    private static bool MayBeValidInJava(RegexParseError error) =>
        error
            is RegexParseError.UnrecognizedEscape
                or RegexParseError.UnrecognizedUnicodeProperty
                or RegexParseError.InvalidUnicodePropertyEscape
                or RegexParseError.MalformedUnicodePropertyEscape
                or RegexParseError.NestedQuantifiersNotParenthesized
                or RegexParseError.InsufficientOrInvalidHexDigits
                or RegexParseError.ReversedCharacterRange
                or RegexParseError.InvalidGroupingConstruct;

    private static bool IsBoolean(JsonSchemaPart value) => value.IsTrue || value.IsFalse;

    private static bool IsStringArray(JsonSchemaPart value) => value.IsArray && value.Items.All(item => item.Text is not null);
}
