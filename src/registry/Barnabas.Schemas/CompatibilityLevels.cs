namespace Barnabas.Schemas;

/// <summary>The meaning of a registry's compatibility levels.</summary>
internal static class CompatibilityLevels
{
    public static IReadOnlyList<string> All { get; } = ["NONE", "BACKWARD", "FORWARD", "FULL", "BACKWARD_TRANSITIVE", "FORWARD_TRANSITIVE", "FULL_TRANSITIVE"];

    /// <summary>Selects the versions that a new schema is compared with, newest first.</summary>
    public static IEnumerable<T> SelectVersions<T>(string level, IEnumerable<T> ascending) =>
        ascending
            .Reverse()
            .Take(
                level == "NONE" ? 0
                : level.EndsWith("_TRANSITIVE", StringComparison.Ordinal) ? int.MaxValue
                : 1
            );

    /// <summary>Compares a new schema with an old one of the same type, in the directions that the level requires.</summary>
    public static IEnumerable<(Incompatibility Reason, bool IsNewReader)> Compare(string level, ParsedSchema added, ParsedSchema old, bool isLenient)
    {
        var backward = level.StartsWith("FORWARD", StringComparison.Ordinal) ? [] : added.CheckCanRead(old, isLenient);
        var forward = level.StartsWith("BACKWARD", StringComparison.Ordinal) ? [] : old.CheckCanRead(added, isLenient);
        return backward.Select(reason => (reason, true)).Concat(forward.Select(reason => (reason, false)));
    }
}
