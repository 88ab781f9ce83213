namespace Barnabas.Connect.Elasticsearch.Bulk;

/// <summary>Limits the sets in which a task records what it knows about indexes, whose names can come from records.</summary>
internal static class BoundedSets
{
    private const int MaxEntries = 10_000;

    /// <summary>Adds an entry, after clearing a full set. Returns whether the entry is new.</summary>
    public static bool AddBounded<T>(this HashSet<T> set, T entry)
    {
        if (set.Count >= MaxEntries)
            set.Clear();
        return set.Add(entry);
    }
}
