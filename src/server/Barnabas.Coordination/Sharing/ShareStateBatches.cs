namespace Barnabas.Coordination.Sharing;

/// <summary>Merges new state batches into a share partition's existing batches.</summary>
internal static class ShareStateBatches
{
    private static readonly Comparer<int> Descending = Comparer<int>.Create((a, b) => b.CompareTo(a));

    /// <summary>
    /// Returns sorted, non-overlapping batches, coalescing adjacent batches with equal state. In an overlap, the highest delivery count wins.
    /// </summary>
    /// <param name="current">The existing batches.</param>
    /// <param name="added">The new batches.</param>
    /// <param name="startOffset">Offsets below this value are dropped; -1 keeps all offsets.</param>
    public static List<ShareStateBatch> Combine(IReadOnlyList<ShareStateBatch> current, IReadOnlyList<ShareStateBatch> added, long startOffset)
    {
        var sorted = new List<ShareStateBatch>(current.Count + added.Count);
        Retain(current, startOffset, sorted);
        Retain(added, startOffset, sorted);
        sorted.Sort((a, b) => a.FirstOffset.CompareTo(b.FirstOffset));

        var combined = new List<ShareStateBatch>(sorted.Count);
        var open = new PriorityQueue<ShareStateBatch, int>(Descending);
        var next = 0;
        var at = 0L;
        while (next < sorted.Count || open.Count > 0)
        {
            if (open.Count == 0)
                at = Math.Max(at, sorted[next].FirstOffset);
            for (; next < sorted.Count && sorted[next].FirstOffset <= at; next++)
                open.Enqueue(sorted[next], sorted[next].Weight);
            while (open.TryPeek(out var ended, out _) && ended.LastOffset < at)
                open.Dequeue();
            if (!open.TryPeek(out var top, out _))
                continue;

            var last = next < sorted.Count ? Math.Min(top.LastOffset, sorted[next].FirstOffset - 1) : top.LastOffset;
            Append(combined, top with { FirstOffset = at, LastOffset = last });
            at = last + 1;
        }

        return combined;
    }

    private static void Retain(IReadOnlyList<ShareStateBatch> batches, long startOffset, List<ShareStateBatch> retained)
    {
        foreach (var batch in batches)
        {
            if (batch.LastOffset >= startOffset)
                retained.Add(batch.FirstOffset >= startOffset ? batch : batch with { FirstOffset = startOffset });
        }
    }

    private static void Append(List<ShareStateBatch> combined, ShareStateBatch batch)
    {
        if (combined.Count > 0 && combined[^1] is var previous && previous.LastOffset + 1 == batch.FirstOffset && previous.Weight == batch.Weight)
            combined[^1] = previous with { LastOffset = batch.LastOffset };
        else
            combined.Add(batch);
    }
}
