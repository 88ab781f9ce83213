using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Converters;

/// <summary>Matches the members of a JSON object to a struct's fields in one pass. A lookup by name would search the object for each field.</summary>
[Experimental(Experiments.ConnectorHooks)]
public static class JsonMembers
{
    private const int MaxQuotedLength = 100;

    /// <summary>Returns the value of each field, which is undefined if the object lacks it.</summary>
    /// <param name="schema">The struct.</param>
    /// <param name="json">The object.</param>
    /// <param name="undeclared">The first member that is not null and has no field, or null.</param>
    /// <exception cref="DataException">A field is repeated with another value.</exception>
    public static JsonElement[] ByField(Schema schema, JsonElement json, out string? undeclared)
    {
        var (fields, next) = (schema.Fields, 0);
        var values = new JsonElement[fields.Count];
        undeclared = null;
        foreach (var member in json.EnumerateObject())
        {
            if ((next < fields.Count && member.NameEquals(fields[next].Name) ? fields[next] : schema.Field(member.Name)) is { } field)
            {
                if (values[field.Index].ValueKind != JsonValueKind.Undefined && !JsonElement.DeepEquals(values[field.Index], member.Value))
                    throw Repeated(field.Name);
                (values[field.Index], next) = (member.Value, field.Index + 1);
            }
            else if (member.Value.ValueKind != JsonValueKind.Null)
            {
                undeclared ??= member.Name;
            }
        }
        return values;
    }

    /// <exception cref="DataException">The map has another value under that name.</exception>
    internal static void Add(Dictionary<object, object?> map, object name, object? value)
    {
        if (!map.TryAdd(name, value) && !ConnectValues.AreEqual(map[name], value))
            throw Repeated(ValueText.Of(name));
    }

    internal static string Abbreviate(string name) => name.Length <= MaxQuotedLength ? name : $"{name[..MaxQuotedLength]}...";

    private static DataException Repeated(string name) => new($"Two different values have the name '{Abbreviate(name)}'.");
}
