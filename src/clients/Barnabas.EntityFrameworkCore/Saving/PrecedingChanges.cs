using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Barnabas.EntityFrameworkCore.Saving;

/// <summary>
/// The changes that a context had when a record was added, which the record may describe. The application can refine them before it saves, but not discard
/// an entity's change as a whole, as <c>Reload</c> does. Owned and join entities are left out, because EF Core replaces them in ordinary edits.
/// </summary>
internal sealed class PrecedingChanges(DbContext context)
{
    private readonly List<Change> _changes =
    [
        .. context
            .ChangeTracker.Entries()
            .Where(static entry => entry.State != EntityState.Unchanged && !entry.Metadata.IsOwned() && !entry.Metadata.HasSharedClrType)
            .Select(static entry => new Change(entry, entry.State, entry.State == EntityState.Modified ? [.. entry.Properties.Where(HasNewValue)] : [])),
    ];

    /// <summary>The type of an entity whose change was discarded, or null. Detect the context's changes first.</summary>
    public string? FindDiscarded() => _changes.Find(static change => change.IsDiscarded)?.Entry.Metadata.DisplayName();

    // Update marks all properties of a graph as modified, and applications then unmark some of them.
    private static bool HasNewValue(PropertyEntry property) =>
        property.IsModified && !property.Metadata.GetValueComparer().Equals(property.CurrentValue, property.OriginalValue);

    private sealed record Change(EntityEntry Entry, EntityState State, List<PropertyEntry> Properties)
    {
        public bool IsDiscarded =>
            (State, Entry.State) switch
            {
                (EntityState.Added, var now) => now == EntityState.Detached,
                (EntityState.Deleted, var now) => now is EntityState.Unchanged or EntityState.Detached,
                (_, EntityState.Deleted) => false,
                (_, var now) => Properties.Count > 0 && (now == EntityState.Detached || !Properties.Exists(static property => property.IsModified)),
            };
    }
}
