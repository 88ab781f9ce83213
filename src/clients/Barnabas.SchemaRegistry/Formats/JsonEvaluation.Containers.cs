using System.Text.Json;
using Barnabas.SchemaRegistry.Rest;

namespace Barnabas.SchemaRegistry.Formats;

// The keywords for arrays and objects.
internal sealed partial class JsonEvaluation
{
    public static readonly string[] DependencyKeywords = ["dependencies", "dependentRequired", "dependentSchemas"];

    private string? CheckArray(JsonSchemaPart schema, JsonElement data, HashSet<int>? evaluated)
    {
        var length = data.GetArrayLength();
        Spend(length);
        if (length > schema["maxItems"]?.Integer)
            return $" has more than {schema["maxItems"]} items";
        if (length < schema["minItems"]?.Integer)
            return $" has fewer than {schema["minItems"]} items";
        if (schema["uniqueItems"] is { IsTrue: true } && data.EnumerateArray().DistinctBy(KeyOf).Count() < length)
            return " has duplicate items";
        return CheckContains(schema, data, schema.Resource.Draft == JsonSchemaDraft.Draft2019 ? null : evaluated) ?? CheckItems(schema, data, evaluated);
    }

    private string? CheckContains(JsonSchemaPart schema, JsonElement data, HashSet<int>? evaluated)
    {
        if (schema["contains"] is not { } contains)
            return null;
        var found = data.EnumerateArray().Index().Where(entry => Check(contains, entry.Item, null) is null).Select(entry => entry.Index).ToList();
        evaluated?.UnionWith(found);
        if (found.Count < (schema["minContains"]?.Integer ?? 1))
            return " has too few items that match 'contains'";
        return found.Count > schema["maxContains"]?.Integer ? " has too many items that match 'contains'" : null;
    }

    private string? CheckItems(JsonSchemaPart schema, JsonElement data, HashSet<int>? evaluated)
    {
        var (tuple, remaining) = (schema.TupleItems, schema.RemainingItems);
        foreach (var (index, item) in data.EnumerateArray().Index())
        {
            var applied = index < tuple.Count ? tuple[index] : remaining ?? (evaluated?.Contains(index) == false ? schema["unevaluatedItems"] : null);
            if (applied is null)
                continue;
            if (Check(applied, item, null) is { } problem)
                return $"/{index}{problem}";
            evaluated?.Add(index);
        }
        return null;
    }

    private string? CheckObject(JsonSchemaPart schema, JsonElement data, HashSet<int>? evaluated)
    {
        Spend(data.GetPropertyCount());
        var names = data.EnumerateObject().Select(member => member.Name).ToHashSet();
        if (names.Count > schema["maxProperties"]?.Integer)
            return $" has more than {schema["maxProperties"]} properties";
        if (names.Count < schema["minProperties"]?.Integer)
            return $" has fewer than {schema["minProperties"]} properties";
        return FindMissing(schema["required"], names) ?? CheckDependencies(schema, data, names, evaluated) ?? CheckProperties(schema, data, evaluated);
    }

    private string? CheckDependencies(JsonSchemaPart schema, JsonElement data, HashSet<string> names, HashSet<int>? evaluated)
    {
        foreach (var (name, needed) in DependencyKeywords.SelectMany(schema.MembersOf))
        {
            if (names.Contains(Charge(name)) && (needed.IsArray ? FindMissing(needed, names) : Check(needed, data, evaluated)) is { } problem)
                return problem;
        }
        return null;
    }

    private string? CheckProperties(JsonSchemaPart schema, JsonElement data, HashSet<int>? evaluated)
    {
        foreach (var (index, member) in data.EnumerateObject().Index())
        {
            var name = member.Name;
            if (schema["propertyNames"] is { } names && Check(names, JsonSerializer.SerializeToElement(name, RegistryJson.Default.String), null) is not null)
                return $"/{SchemaRegistryException.Quote(name)} has a name that is not allowed";
            foreach (var applied in SchemasOf(schema, name, isUnevaluated: evaluated?.Contains(index) == false))
            {
                if (Check(applied, member.Value, null) is { } problem)
                    return $"/{SchemaRegistryException.Quote(name)}{problem}";
                evaluated?.Add(index);
            }
        }
        return null;
    }

    private List<JsonSchemaPart> SchemasOf(JsonSchemaPart schema, string name, bool isUnevaluated)
    {
        List<JsonSchemaPart> applied = schema["properties"]?[name] is { } declared ? [declared] : [];
        foreach (var (pattern, matching) in schema.MembersOf("patternProperties"))
        {
            if (schemas.Patterns.IsMatch(pattern, name, ref _patternTime))
                applied.Add(matching);
        }
        if (applied.Count == 0 && (schema["additionalProperties"] ?? (isUnevaluated ? schema["unevaluatedProperties"] : null)) is { } other)
            applied.Add(other);
        return applied;
    }

    private string? FindMissing(JsonSchemaPart? required, HashSet<string> names) =>
        required is { IsArray: true } && required.Names.FirstOrDefault(name => !names.Contains(Charge(name))) is { } missing
            ? $" lacks '{SchemaRegistryException.Quote(missing)}'"
            : null;
}
