namespace Barnabas.Mirror.Migration.Comparison;

/// <summary>Compares a partition with its copy in bounded memory. Performs no I/O other than enumerating the two logs.</summary>
internal static class PartitionComparison
{
    /// <summary>The maximum number of keys in memory, at about 120 bytes each.</summary>
    private const int MaxKeys = 300_000;

    public static async Task<ComparisonResult> RunAsync(PartitionPair pair, int maxKeys = MaxKeys)
    {
        if (!pair.Cleanup.IsCompacted)
            return await SequenceComparison.RunAsync(pair);

        // Until one of the logs is cleaned, they have identical records, which takes only one pass to confirm.
        var identical = await SequenceComparison.RunUnalignedAsync(pair);

        // An empty target is not behind if retention has deleted its records.
        var isConclusive = identical.State == ContentState.Equal || identical is { State: ContentState.Behind, Matched: > 0 };
        return isConclusive ? identical : await new LatestValueComparison(pair, maxKeys).RunAsync();
    }
}
