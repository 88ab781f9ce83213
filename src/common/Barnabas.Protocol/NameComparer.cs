namespace Barnabas.Protocol;

/// <summary>
/// Compares names like <see cref="StringComparer.Ordinal"/>, but with hash codes that are stable across processes, so that hash tables enumerate in the same
/// order in every simulation run.
/// </summary>
public sealed class NameComparer : IEqualityComparer<string>
{
    /// <summary>The singleton instance.</summary>
    public static NameComparer Instance { get; } = new();

    /// <inheritdoc/>
    public bool Equals(string? x, string? y) => string.Equals(x, y, StringComparison.Ordinal);

    /// <inheritdoc/>
    public int GetHashCode(string obj)
    {
        var hash = 2166136261;
        foreach (var letter in obj.AsSpan())
            hash = (hash ^ letter) * 16777619;
        return (int)hash;
    }
}
