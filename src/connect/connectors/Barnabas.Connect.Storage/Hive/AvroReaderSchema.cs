using System.Text.Json.Nodes;

namespace Barnabas.Connect.Storage.Hive;

/// <summary>
/// Builds the <c>avro.schema.literal</c> of a table. It must read every file, including those that lack a field or have nulls in it, so all of its fields
/// are optional and have a default.
/// </summary>
internal static class AvroReaderSchema
{
    /// <summary>Adds the changed fields of a file's schema to the declared schema, which is null for a new table.</summary>
    public static string Merge(string? declared, string found, HashSet<string> changed)
    {
        var (record, fields) = (JsonNode.Parse(declared ?? found)!, new OrderedDictionary<string, JsonNode>());
        var earlier = declared is null ? [] : record["fields"]!.AsArray().ToList();
        foreach (var field in earlier.Concat(JsonNode.Parse(found)!["fields"]!.AsArray().Where(field => changed.Contains($"{field!["name"]}"))))
            fields[$"{field!["name"]}"] = field.DeepClone();
        record["fields"] = new JsonArray([.. fields.Values]);
        MakeOptional(record);
        return record.ToJsonString();
    }

    public static bool IsLenient(string declared)
    {
        var record = JsonNode.Parse(declared);
        MakeOptional(record);
        return JsonNode.DeepEquals(record, JsonNode.Parse(declared));
    }

    private static void MakeOptional(JsonNode? type)
    {
        foreach (var branch in type as JsonArray ?? [])
            MakeOptional(branch);
        if (type is not JsonObject definition)
            return;
        MakeOptional(definition["items"] ?? definition["values"]);
        foreach (var field in (definition["fields"] as JsonArray ?? []).OfType<JsonObject>())
        {
            MakeOptional(field["type"]);
            List<JsonNode?> branches =
            [
                .. (field["type"] as JsonArray ?? (IEnumerable<JsonNode?>)[field["type"]])
                    .Where(branch => $"{branch}" != "null")
                    .Select(branch => branch?.DeepClone()),
            ];

            // A default has the type of the first branch.
            branches.Insert(field["default"] is null ? 0 : branches.Count, "null");
            field["type"] = new JsonArray([.. branches]);
            field.TryAdd("default", null);
        }
    }
}
