using System.Text.Json.Nodes;
using static Barnabas.Registry.State.DataContract;

namespace Barnabas.Registry.State;

/// <summary>Removes the differences that arise when a client reads metadata or rules into its own types and sends them back.</summary>
internal static class ContractNormalizer
{
    /// <summary>Converts scalars to strings, sorts sets such as tags, and omits a rule's default values. Rules keep their order.</summary>
    public static string? Normalize(string? json) => json is null ? null : Normalize(JsonNode.Parse(json), isRule: false)!.ToJsonString();

    private static JsonNode? Normalize(JsonNode? node, bool isRule) =>
        node switch
        {
            JsonObject fields => new JsonObject(
                from field in fields
                where !isRule || (field.Key, field.Value?.ToString()) is not (("disabled", "false") or ("kind", DefaultRuleKind) or ("mode", DefaultRuleMode))
                select KeyValuePair.Create(field.Key, Normalize(field.Value, isRule: false))
            ),
            JsonArray set when set.All(item => item is JsonValue) => new JsonArray([
                .. set.Select(item => item!.ToString()).Distinct().Order(StringComparer.Ordinal),
            ]),
            JsonArray rules => new JsonArray([.. rules.Select(rule => Normalize(rule, isRule: true))]),
            _ => JsonValue.Create(node?.ToString()),
        };
}
