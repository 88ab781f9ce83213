using Barnabas.Protocol.Records;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Producers;

namespace Barnabas.Storage.Scrubbing;

/// <summary>Derives a segment's aborted transactions from its batches, and compares them with the stored entries. Single-use; not thread-safe.</summary>
/// <param name="file">The segment file.</param>
/// <param name="stored">The entries of the segment's transaction index.</param>
/// <param name="open">The first offset of each producer's open transaction, as far as it is known. Updated with each batch.</param>
/// <param name="localStartOffset">The base offset of the log's first segment.</param>
internal sealed class TransactionIndexCheck(FileWindow file, IReadOnlyList<AbortedTransaction> stored, Dictionary<long, long> open, long localStartOffset)
{
    private readonly Dictionary<long, AbortedTransaction> _unmatched = stored.ToDictionary(static entry => entry.LastOffset);
    private readonly Dictionary<long, long> _lastMarkers = [];
    private long? _faultOffset;

    /// <summary>The entries that the index should have.</summary>
    public List<AbortedTransaction> Entries { get; } = [];

    /// <summary>After the last batch, the marker offset of an entry that is missing or that the batches contradict, or null if there is none.</summary>
    public long? FaultOffset => _faultOffset ?? (_unmatched.Count > 0 ? _unmatched.Keys.Min() : null);

    /// <summary>
    /// Whether an abort marker has neither an entry nor a known batch. That is normal if the transaction wrote nothing to this partition, or after compaction.
    /// </summary>
    public bool HasUnindexedMarker { get; private set; }

    public void Add(ScannedBatch batch)
    {
        if (batch.MarkerProducerId >= 0)
            AddMarker(batch);
        else if (batch.TransactionalProducerId >= 0)
            open.TryAdd(batch.TransactionalProducerId, batch.BaseOffset);
    }

    private void AddMarker(ScannedBatch batch)
    {
        var (producerId, offset, bytes) = (batch.MarkerProducerId, batch.LastOffset, new byte[batch.Size]);
        var hasBatches = open.Remove(producerId, out var firstOffset);
        AbortedTransaction? entry = _unmatched.TryGetValue(offset, out var found) && found.ProducerId == producerId ? found : null;
        if (entry is not null)
            _unmatched.Remove(offset);
        // Compaction leaves an empty control batch in place of some markers.
        if (!file.TryCopy(batch.Position, bytes) || ProducerStateManager.ReadMarker(new RecordBatch(bytes)) is not { Marker.IsCommit: var isCommit })
            return;
        var previousMarker = _lastMarkers.GetValueOrDefault(producerId, -1);
        _lastMarkers[producerId] = offset;
        // After compaction or retention, a correct entry can start before the transaction's first remaining batch.
        var isValid = entry is { FirstOffset: var first } && !isCommit && first > previousMarker && (!hasBatches || first <= firstOffset);
        if (!isValid && (entry is not null || hasBatches && !isCommit))
            _faultOffset ??= offset;
        if (isCommit)
            return;
        HasUnindexedMarker |= entry is null && !hasBatches;
        // An entry that refers to offsets before the first segment cannot always be derived again.
        if (isValid && (!hasBatches || Math.Min(found.FirstOffset, found.LastStableOffset) < localStartOffset))
            Entries.Add(found);
        else if (hasBatches)
            Entries.Add(new(producerId, firstOffset, offset, open.Values.Append(offset + 1).Min()));
    }
}
