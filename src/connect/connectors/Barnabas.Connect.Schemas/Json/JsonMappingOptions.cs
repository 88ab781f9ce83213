namespace Barnabas.Connect.Schemas.Json;

/// <summary>The options of Confluent's JSON Schema mapping.</summary>
internal sealed record JsonMappingOptions
{
    public required bool AllowsAdditionalProperties { get; init; }

    public required bool IsOptionalUnlessRequired { get; init; }

    public required bool IsDecimalNumeric { get; init; }

    public required bool ReplacesNull { get; init; }

    public required bool IgnoresUndeclared { get; init; }

    public required bool AllowsRounding { get; init; }
}
