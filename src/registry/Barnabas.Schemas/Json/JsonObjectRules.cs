using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Json;

/// <summary>The compatibility rules for objects. The lenient policy assumes that writers send, and readers use, only the properties they declare.</summary>
internal sealed class JsonObjectRules(JsonCompatibility comparison, JsonSchemaPart reader, JsonSchemaPart writer, JsonLocation at)
{
    private const string OpenModelAdvice = "Set additionalProperties to false from the first version, or set the subject's compatibilityPolicy to LENIENT";

    private JsonSchemaPart? ReadRest => reader["additionalProperties"] ?? comparison.FindUnevaluated("unevaluatedProperties", reader, writer);

    private JsonSchemaPart? WrittenRest => writer["additionalProperties"] ?? comparison.FindUnevaluated("unevaluatedProperties", writer, reader);

    private bool IsWriterOpen => WrittenRest is null or { IsTrue: true } && writer.MembersOf("patternProperties").Count == 0;

    public IEnumerable<JsonProblem> Check() =>
        reader
            .MembersOf("properties")
            .Keys.Concat(writer.MembersOf("properties").Keys)
            .Select(comparison.Charge)
            .Distinct()
            .SelectMany(CheckProperty)
            .Concat(CheckAdditional())
            .Concat(JsonEvaluation.DependencyKeywords.SelectMany(CheckDependencies));

    private JsonProblem[] CheckProperty(string name)
    {
        var (read, written, location) = (reader["properties"]?[name], writer["properties"]?[name], at.EnterProperty("properties", name));
        if (read is null)
            return CheckRemoved(name, written, location);
        var problems = written is null ? CheckAdded(name, read, location) : comparison.Compare(read, written, location);
        if (!IsRequired(reader, name) || IsRequired(writer, name) || (read["default"] ?? comparison.Readers.Of(read).Schema["default"]) is not null)
            return problems;
        var rule = written is null ? $"REQUIRED_PROPERTY_ADDED_TO_{(IsWriterOpen ? "OPEN" : "UNOPEN")}_CONTENT_MODEL" : "REQUIRED_ATTRIBUTE_ADDED";
        return [new(rule, location, $"is required and has no default in the reader schema, but the writer schema does not require it"), .. problems];
    }

    private JsonProblem[] CheckAdded(string name, JsonSchemaPart read, JsonLocation location)
    {
        if (comparison.IsLenient)
            return [];
        var undeclared = comparison.Writers.FindByPattern(writer, name) ?? WrittenRest;
        if (comparison.Compare(read, undeclared, location).Length == 0)
            return [];
        if (IsWriterOpen)
            return
            [
                new(
                    "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
                    location,
                    $"is only in the reader schema, and the open writer schema allows it to have any value. {OpenModelAdvice}"
                ),
            ];
        // A writer with patternProperties does not count as open, even for a name that matches no pattern.
        return undeclared is null or { IsTrue: true }
            ? []
            :
            [
                new(
                    "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
                    location,
                    $"rejects values that the writer schema allows for undeclared properties"
                ),
            ];
    }

    private JsonProblem[] CheckRemoved(string name, JsonSchemaPart? written, JsonLocation location)
    {
        if (comparison.IsLenient)
            return [];
        var undeclared = comparison.Readers.FindByPattern(reader, name) ?? ReadRest;
        if (comparison.Compare(undeclared, written, location).Length == 0)
            return [];
        return undeclared is { IsFalse: true }
            ?
            [
                new(
                    "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
                    location,
                    $"is only in the writer schema, and the reader schema forbids additional properties"
                ),
            ]
            :
            [
                new(
                    "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
                    location,
                    $"can have values that the reader schema rejects for undeclared properties"
                ),
            ];
    }

    private JsonProblem[] CheckAdditional()
    {
        var (read, written, location) = (ReadRest, WrittenRest, at.Enter("additionalProperties"));
        var problems = comparison.Compare(read, written, location);
        if (problems.Length == 0 || (read is { IsObject: true } && written is { IsObject: true }))
            return problems;
        var rule = read is { IsFalse: true } ? "ADDITIONAL_PROPERTIES_REMOVED" : "ADDITIONAL_PROPERTIES_NARROWED";
        return comparison.IsLenient ? [] : [new(rule, location, $"can have additional properties in the writer schema that the reader schema rejects")];
    }

    private IEnumerable<JsonProblem> CheckDependencies(string keyword) =>
        reader
            .MembersOf(keyword)
            .SelectMany(dependency => CheckDependency(comparison.Charge(dependency.Key), dependency.Value, at.EnterProperty(keyword, dependency.Key)));

    private JsonProblem[] CheckDependency(string name, JsonSchemaPart read, JsonLocation location)
    {
        var written = JsonEvaluation.DependencyKeywords.Select(keyword => writer[keyword]?[name]).FirstOrDefault(found => found?.IsArray == read.IsArray);
        if (written is null)
            return [new(read.IsArray ? "DEPENDENCY_ARRAY_ADDED" : "DEPENDENCY_SCHEMA_ADDED", location, $"has a dependency only in the reader schema")];
        if (!read.IsArray)
            return comparison.Compare(read, written, location);
        if (read.Names.Select(comparison.Charge).All(written.Names.Contains))
            return [];
        var rule = written.Names.Select(comparison.Charge).All(read.Names.Contains) ? "DEPENDENCY_ARRAY_EXTENDED" : "DEPENDENCY_ARRAY_CHANGED";
        return [new(rule, location, $"requires {read} in the reader schema but {written} in the writer schema")];
    }

    private static bool IsRequired(JsonSchemaPart schema, string name) => schema["required"]?.Names.Contains(name) == true;
}
