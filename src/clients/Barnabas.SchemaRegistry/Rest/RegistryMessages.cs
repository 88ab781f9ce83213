using System.Text.Json;
using System.Text.Json.Serialization;

namespace Barnabas.SchemaRegistry.Rest;

// The JSON of Confluent's REST API, https://docs.confluent.io/platform/current/schema-registry/develop/api.html.

internal sealed record SchemaMessage(string? Schema, string? SchemaType, IReadOnlyList<SchemaReference>? References)
{
    public string? Subject { get; init; }

    public int? Version { get; init; }

    public int? Id { get; init; }

    public Dictionary<string, JsonElement>? RuleSet { get; init; }
}

internal sealed record ErrorMessage([property: JsonPropertyName("error_code")] int ErrorCode, string? Message);

internal sealed record CompatibilityMessage([property: JsonPropertyName("is_compatible")] bool? IsCompatible, IReadOnlyList<string>? Messages);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(SchemaMessage))]
[JsonSerializable(typeof(ErrorMessage))]
[JsonSerializable(typeof(CompatibilityMessage))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(int[]))]
internal sealed partial class RegistryJson : JsonSerializerContext;
