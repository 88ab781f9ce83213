using System.Text.Json;
using Barnabas.Registry.State;

namespace Barnabas.Registry.Rules;

/// <summary>Rejects metadata and rules that clients cannot deserialize. Later versions would inherit them, and their records would be unreadable.</summary>
internal static class ContractValidation
{
    /// <exception cref="JsonException">A field has the wrong type or an unknown value.</exception>
    public static void Validate(this DataContract contract)
    {
        var (metadata, ruleSet) = (JsonElement.Parse(contract.Metadata ?? "{}"), JsonElement.Parse(contract.RuleSet ?? "{}"));
        RequireScalars("properties", Values(metadata, "properties"));
        RequireScalars("sensitive", Items(metadata, "sensitive"));
        foreach (var tags in Values(metadata, "tags"))
            RequireScalars("tags", tags.ValueKind == JsonValueKind.Array ? tags.EnumerateArray() : throw new JsonException("'tags' must map paths to arrays."));
        foreach (var phase in (string[])["migrationRules", "domainRules", "encodingRules"])
        {
            var rules = Items(ruleSet, phase);
            rules.ForEach(rule => ValidateRule(rule, phase));
            if (rules.DistinctBy(rule => rule.RequireString("name")).Count() < rules.Count)
                throw new JsonException($"The rules in '{phase}' must have unique names.");
        }
    }

    private static void ValidateRule(JsonElement rule, string phase)
    {
        _ = rule.RequireString("name");
        _ = rule.RequireString("type");
        _ = rule.FindBoolean("disabled");
        foreach (var field in (string[])["doc", "expr", "onSuccess", "onFailure"])
            _ = rule.FindString(field);
        RequireChoice(rule, "kind", "TRANSFORM", "CONDITION");

        // Clients skip a rule whose mode belongs to another phase.
        string[] modes = phase == "migrationRules" ? ["UPGRADE", "DOWNGRADE", "UPDOWN"] : ["WRITE", "READ", "WRITEREAD"];
        if (!modes.Contains(rule.FindString("mode") ?? DataContract.DefaultRuleMode))
            throw new JsonException($"The 'mode' of a rule in '{phase}' must be one of {string.Join(", ", modes)}.");
        RequireScalars("tags", Items(rule, "tags"));
        RequireScalars("params", Values(rule, "params"));
    }

    private static void RequireChoice(JsonElement rule, string field, params string[] choices)
    {
        if (rule.FindString(field) is { } value && !choices.Contains(value))
            throw new JsonException($"A rule's '{field}' must be one of {string.Join(", ", choices)}.");
    }

    private static void RequireScalars(string field, IEnumerable<JsonElement> values)
    {
        if (values.Any(value => value.ValueKind is JsonValueKind.Object or JsonValueKind.Array))
            throw new JsonException($"The values in '{field}' must be strings.");
    }

    private static List<JsonElement> Items(JsonElement parent, string field) => parent.Find(field, JsonValueKind.Array)?.EnumerateArray().ToList() ?? [];

    private static IEnumerable<JsonElement> Values(JsonElement parent, string field) =>
        parent.Find(field, JsonValueKind.Object)?.EnumerateObject().Select(property => property.Value) ?? [];
}
