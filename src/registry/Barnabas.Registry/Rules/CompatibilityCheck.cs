using Barnabas.Registry.State;
using Barnabas.Schemas;

namespace Barnabas.Registry.Rules;

/// <summary>Applies a subject's compatibility level. The rules of each format are in <see cref="ParsedSchema.CheckCanRead"/>.</summary>
internal static class CompatibilityCheck
{
    private const int MaxReasons = 100;

    /// <summary>Describes the conflicts with the newest incompatible version. Returns an empty list if the schema is compatible.</summary>
    public static List<string> Run(SchemaTable table, SchemaCandidate candidate, IEnumerable<SchemaVersion> ascendingVersions)
    {
        var (level, versions) = (candidate.Config.Level!, ascendingVersions);
        if (candidate.Config.Group is { } property && candidate.Contract.FindProperty(property) is var group)
            versions = versions.Where(version => version.Content.Contract.FindProperty(property) == group);
        foreach (var old in CompatibilityLevels.SelectVersions(level, versions))
        {
            if (Compare(table, candidate, old, level).Take(MaxReasons).ToList() is not { Count: > 0 } reasons)
                continue;
            if (!candidate.Access.MayReadReferences(table, old))
                reasons = ["{description:'The details are omitted, because the old schema refers to a subject that the user may not read.'}"];
            return [.. reasons, $"{{oldSchemaVersion: {old.Version}}}", $"{{oldSchema: '{old.Content.Text}'}}", $"{{compatibility: '{level}'}}"];
        }
        return [];
    }

    private static IEnumerable<string> Compare(SchemaTable table, SchemaCandidate candidate, SchemaVersion old, string level)
    {
        if (old.Content.Type != candidate.Type)
            return [Format(new("SCHEMA_TYPE_CHANGED", "/", $"The schema type changed from {old.Content.Type} to {candidate.Type}"), "new")];
        var conflicts = CompatibilityLevels.Compare(level, candidate.Parsed, ParseStored(table, old), candidate.Config.Policy == "LENIENT");
        return conflicts.Select(conflict => Format(conflict.Reason, conflict.IsNewReader ? "new" : "old"));
    }

    private static ParsedSchema ParseStored(SchemaTable table, SchemaVersion old)
    {
        try
        {
            return table.Parse(old);
        }
        catch (Exception error) when (error is InvalidSchemaException or MissingReferenceException)
        {
            throw new InvalidSchemaException(
                $"Cannot compare with the stored version {old.Version} of '{old.Subject}'. Delete it, or set the compatibility to NONE. {error.Message}",
                error
            );
        }
    }

    private static string Format(Incompatibility reason, string reader) =>
        $"{{errorType:'{reason.Rule}', description:'{reason.Description}', additionalInfo:'path {reason.Path}; the reader is the {reader} schema'}}";
}
