using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Configuration.Security;

namespace Barnabas.WebConsole.Connecting;

/// <summary>Masks secrets in the JSON of Kafka Connect's REST API, in place.</summary>
internal static class ConnectJson
{
    // The pages need these unchanged, even if a password happens to be the same text.
    private static readonly string[] Identifiers = ["name", "connector", "state", "worker_id", "type", "version", "kafka_topic"];

    /// <summary>Reads a configuration as the worker does: numbers and Booleans are text, and null is absent.</summary>
    public static Dictionary<string, string> ToConfig(JsonObject config) =>
        config.Where(pair => pair.Value is not null).ToDictionary(pair => pair.Key, pair => pair.Value!.ToString(), StringComparer.Ordinal);

    /// <summary>Masks any response about one connector: every <c>config</c> member as a configuration, and all other text as a message.</summary>
    public static void Mask(JsonNode? node, ConnectorSecrets secrets)
    {
        switch (node)
        {
            case JsonObject members:
                foreach (var (name, value) in members.ToList())
                {
                    if (name == "config" && value is JsonObject)
                        MaskConfig(value, secrets);
                    else if (value?.GetValueKind() != JsonValueKind.String)
                        Mask(value, secrets);
                    else if (SecretText.IsSecretKey(name))
                        members[name] = SecretText.Mask;
                    else if (!Identifiers.Contains(name))
                        Mask(value, secrets);
                }
                break;
            case JsonArray items:
                foreach (var item in items.ToList())
                    Mask(item, secrets);
                break;
            case JsonValue text when text.GetValueKind() == JsonValueKind.String:
                Replace(text, secrets.MaskMessage(text.ToString()));
                break;
        }
    }

    public static void MaskConfig(JsonNode? config, ConnectorSecrets secrets)
    {
        if (config is not JsonObject members)
            return;
        foreach (var (key, value) in ToConfig(members))
            members[key] = secrets.MaskValue(key, value);
        foreach (var (masked, key) in ConnectorSecrets.SaltedKeys(members.Select(member => member.Key)))
            Rename(members, key, masked);
    }

    /// <summary>Replaces the masked salts in the keys of an edited configuration by the stored ones. Returns the keys that have no stored salt.</summary>
    public static List<string> RestoreSalts(JsonObject config, ConnectorSecrets stored)
    {
        foreach (var (masked, key) in ConnectorSecrets.SaltedKeys(stored.Config.Keys))
            Rename(config, masked, key);
        return [.. config.Select(member => member.Key).Where(key => SecretText.IsMasked(key) && !stored.Config.ContainsKey(key))];
    }

    /// <summary>Masks a validation result, which may quote both the submitted values and the resolved values of their variables.</summary>
    public static void MaskValidation(JsonNode result, ConnectorSecrets secrets)
    {
        var fields = (result["configs"] as JsonArray ?? [])
            .Select(field => field?["value"])
            .OfType<JsonObject>()
            .Select(field => (Key: field["name"]?.ToString() ?? "", Field: field))
            .ToList();
        var resolved = new ConnectorSecrets(
            fields
                .Where(one => HasVariable(one.Key) && one.Field["value"] is { } value && value.ToString() != secrets.Config[one.Key])
                .DistinctBy(one => one.Key)
                .ToDictionary(one => "resolved." + one.Key, one => one.Field["value"]!.ToString()),
            null
        );
        foreach (var (key, field) in fields)
        {
            if (field["value"] is { } value && secrets.Config.ContainsKey(key))
                field["value"] = secrets.MaskValue(key, value.ToString());
            else
                Mask(field["value"], secrets);
            // Recommended values can be derived from a resolved variable too.
            Mask(field["recommended_values"], resolved);
            foreach (var error in (field["errors"] as JsonArray ?? []).OfType<JsonNode>().ToList())
            {
                Replace(
                    error,
                    HasVariable(key)
                        ? $"Invalid value {secrets.MaskValue(key, secrets.Config[key])} for configuration {key}"
                        : resolved.MaskMessage(secrets.MaskMessage(error.ToString()))
                );
            }
        }

        bool HasVariable(string key) => SecretText.HasVariable(secrets.Config.GetValueOrDefault(key, ""));
    }

    private static void Rename(JsonObject members, string from, string to)
    {
        if (members.TryGetPropertyValue(from, out var value) && members.Remove(from))
            members[to] = value;
    }

    private static void Replace(JsonNode node, string text)
    {
        if (node.Parent is JsonArray items)
            items[node.GetElementIndex()] = text;
        else if (node.Parent is JsonObject members)
            members[node.GetPropertyName()] = text;
    }
}
