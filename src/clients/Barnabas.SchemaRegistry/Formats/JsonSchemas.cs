using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Generates the JSON Schema of a type, titled with its name.</summary>
internal static class JsonSchemas
{
    /// <summary>A nullable constructor parameter is optional, so adding one is backward compatible.</summary>
    public static string Of(JsonTypeInfo type)
    {
        // The exporter visits a property before the object that declares it.
        var optional = new HashSet<JsonNode>(ReferenceEqualityComparer.Instance);
        return Export(type, (context, schema) =>
        {
            if (schema is JsonObject members && members["required"] is JsonArray required && members["properties"] is JsonObject properties)
            {
                required.RemoveAll(name => properties[(string)name!] is { } property && optional.Contains(property));
                if (required.Count == 0)
                    members.Remove("required");
            }
            if (context.PropertyInfo is { IsRequired: false, AssociatedParameter.IsNullable: true })
                optional.Add(schema);
            return Close(context, schema);
        });
    }

    /// <summary>The schema that earlier versions registered, in which every constructor parameter without a default is required. It must not change.</summary>
    public static string FormerOf(JsonTypeInfo type) => Export(type, Close);

    private static string Export(JsonTypeInfo type, Func<JsonSchemaExporterContext, JsonNode, JsonNode> transform)
    {
        var schema = type.GetJsonSchemaAsNode(new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = transform });
        if (schema is not JsonObject members)
            return schema.ToJsonString();
        members.Insert(0, "$schema", "http://json-schema.org/draft-07/schema#");
        members.Insert(1, "title", type.Type.Name);
        return members.ToJsonString();
    }

    // Use a closed content model. With an open one, the registry rejects adding a property as incompatible.
    private static JsonNode Close(JsonSchemaExporterContext context, JsonNode schema)
    {
        if (schema is JsonObject members && members.ContainsKey("properties") && !members.ContainsKey("additionalProperties") && !HasMore(context.TypeInfo))
            members.Add("additionalProperties", false);
        return schema;
    }

    private static bool HasMore(JsonTypeInfo type) => type.PolymorphismOptions is not null || type.Properties.Any(property => property.IsExtensionData);
}
