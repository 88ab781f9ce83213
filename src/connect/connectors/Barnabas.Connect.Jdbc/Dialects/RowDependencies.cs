namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>What makes the order of changes to different rows of a table significant.</summary>
/// <param name="Name">The table's name without its schema. Tables that share a name only keep more of their order than they need to.</param>
/// <param name="IsObserved">Whether a change can run code that reads or changes other rows: a trigger, a rule, a policy or a view.</param>
/// <param name="HasOtherUniqueKey">Whether a unique or exclusion constraint exists besides the primary key.</param>
/// <param name="HasBinaryText">Whether two keys with different text are different, apart from trailing spaces.</param>
/// <param name="Ancestors">The names of the tables that its foreign keys reach, directly or through other tables.</param>
internal sealed record RowDependencies(string Name, bool IsObserved, bool HasOtherUniqueKey, bool HasBinaryText, IReadOnlyList<string> Ancestors)
{
    /// <summary>For a table of a dialect plugin, or a view.</summary>
    public static RowDependencies Unknown { get; } = new("", IsObserved: true, HasOtherUniqueKey: true, HasBinaryText: false, []);

    /// <summary>Whether a change can depend on any other change of the table.</summary>
    public bool IsOrdered => IsObserved || RefersTo(this);

    public bool RefersTo(RowDependencies other) => Ancestors.Contains(other.Name, StringComparer.OrdinalIgnoreCase);

    public bool Equals(RowDependencies? other) =>
        (Name, IsObserved, HasOtherUniqueKey, HasBinaryText) == (other?.Name, other?.IsObserved, other?.HasOtherUniqueKey, other?.HasBinaryText)
        && Ancestors.SequenceEqual(other!.Ancestors);

    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);
}
