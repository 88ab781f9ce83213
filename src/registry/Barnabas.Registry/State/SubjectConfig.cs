using System.Text.Json;
using System.Text.Json.Nodes;

namespace Barnabas.Registry.State;

/// <summary>The configuration of a subject, a context or the whole registry. Null fields are inherited.</summary>
internal sealed record SubjectConfig
{
    /// <summary>The name of <see cref="Level"/> in stored records and in GET responses.</summary>
    public const string StoredLevelField = "compatibilityLevel";

    public string? Level { get; init; }

    /// <summary>STRICT or LENIENT.</summary>
    public string? Policy { get; init; }

    /// <summary>A metadata property. Only versions that have the same value for it must be compatible.</summary>
    public string? Group { get; init; }

    /// <summary>The subject to which requests for this one are redirected.</summary>
    public string? Alias { get; init; }

    public bool? Normalize { get; init; }

    /// <summary>Whether the defaults of new Avro schemas are validated.</summary>
    public bool? ValidateNewSchemas { get; init; }

    public DataContract Defaults { get; init; }

    public DataContract Overrides { get; init; }

    public bool HasContract => Defaults != default || Overrides != default;

    /// <summary>The approximate size in bytes.</summary>
    public int Size => Defaults.Size + Overrides.Size + (Alias?.Length ?? 0) + (Group?.Length ?? 0);

    public static SubjectConfig Read(JsonElement json, string levelField) =>
        new()
        {
            Level = json.FindString(levelField)?.ToUpperInvariant(),
            Policy = json.FindString("compatibilityPolicy")?.ToUpperInvariant(),
            Group = json.FindString("compatibilityGroup"),
            Alias = json.FindString("alias"),
            Normalize = json.FindBoolean("normalize"),
            ValidateNewSchemas = json.FindBoolean("validateNewSchemas"),
            Defaults = DataContract.Read(json, "defaultMetadata", "defaultRuleSet"),
            Overrides = DataContract.Read(json, "overrideMetadata", "overrideRuleSet"),
        };

    public void Write(Utf8JsonWriter json, string levelField)
    {
        json.WriteUnlessNull("alias", Alias);
        if (Normalize is { } normalize)
            json.WriteBoolean("normalize", normalize);
        if (ValidateNewSchemas is { } validates)
            json.WriteBoolean("validateNewSchemas", validates);
        json.WriteUnlessNull(levelField, Level);
        json.WriteUnlessNull("compatibilityPolicy", Policy);
        json.WriteUnlessNull("compatibilityGroup", Group);
        Defaults.Write(json, "defaultMetadata", "defaultRuleSet");
        Overrides.Write(json, "overrideMetadata", "overrideRuleSet");
    }

    /// <summary>Removes the fields with the given stored names, so that they are inherited again.</summary>
    public SubjectConfig Without(IEnumerable<string> fields)
    {
        var stored = JsonNode.Parse(JsonText.Object(json => Write(json, StoredLevelField)))!.AsObject();
        foreach (var name in fields)
            stored.Remove(name);
        return Read(JsonElement.Parse(stored.ToJsonString()), StoredLevelField);
    }

    public SubjectConfig Or(SubjectConfig? fallback) =>
        fallback is null
            ? this
            : new()
            {
                Level = Level ?? fallback.Level,
                Policy = Policy ?? fallback.Policy,
                Group = Group ?? fallback.Group,
                Alias = Alias ?? fallback.Alias,
                Normalize = Normalize ?? fallback.Normalize,
                ValidateNewSchemas = ValidateNewSchemas ?? fallback.ValidateNewSchemas,
                Defaults = Defaults.Or(fallback.Defaults),
                Overrides = Overrides.Or(fallback.Overrides),
            };
}
