using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>Extracts the acquired records of one partition from a fetch response, which can also contain records of other members.</summary>
internal sealed class ShareFetchDecoder(SharedPartition partition, ShareFetchResponse.PartitionData data, AcquisitionLock acquired, long maxBytes)
{
    private readonly List<ShareFetchResponse.AcquiredRecords> _ranges = [.. data.AcquiredRecords.OrderBy(static range => range.FirstOffset)];
    private int _range;
    private long _nextOffset = long.MinValue;

    /// <summary>The deliverable records, in offset order.</summary>
    public List<ShareDelivery> Deliveries { get; } = [];

    /// <summary>The remaining memory for copied records. Once it is used up, compressed records are deferred.</summary>
    public long BytesLeft { get; private set; } = maxBytes;

    /// <summary>The first corruption that was found, or null.</summary>
    public KafkaException? Error { get; private set; }

    /// <summary>Reads the records, and acknowledges the acquired offsets that have no deliverable record.</summary>
    public void Decode(bool checksCrcs, Acknowledgements pending)
    {
        try
        {
            foreach (var batch in RecordBatches.EnumerateComplete(data.Records ?? default))
                Decode(batch, checksCrcs, pending);
            SkipTo(long.MaxValue, Acknowledgements.Gap, pending);
        }
        catch (Exception error) when (IsCorruption(error))
        {
            // The remaining batches cannot be located, but may be intact.
            Report(error);
            SkipTo(long.MaxValue, (sbyte)AcknowledgeType.Release, pending);
        }
    }

    private static bool IsCorruption(Exception error) =>
        error is InvalidRecordException or MalformedMessageException or CorruptRecordException or UnsupportedForMessageFormatException;

    private void Decode(RecordBatch batch, bool checksCrcs, Acknowledgements pending)
    {
        SkipTo(batch.BaseOffset, Acknowledgements.Gap, pending);
        try
        {
            if (checksCrcs)
                batch.EnsureValid();
            if (batch.IsControl)
                return;
            DeferredBatch? deferred = null;
            using var cursor = new BatchCursor(batch);
            while (cursor.MoveNext())
            {
                ref readonly var record = ref cursor.Current;
                SkipTo(record.Offset, Acknowledgements.Gap, pending);
                if (_range == _ranges.Count)
                    return;
                if (record.Offset < Math.Max(_nextOffset, _ranges[_range].FirstOffset))
                    continue;
                _nextOffset = record.Offset + 1;
                if (BytesLeft <= 0 && batch.Compression != CompressionType.None)
                    deferred ??= new(batch);
                BytesLeft -= record.SizeInBytes;
                var raw = deferred is null ? DeferredBatch.Copy(partition, batch, record) : new(partition.Partition, record.Offset, null, null);
                Deliveries.Add(new ShareDelivery(partition, raw, batch.PartitionLeaderEpoch, _ranges[_range].DeliveryCount, acquired) { Batch = deferred });
                deferred?.Deliveries.Enqueue(Deliveries[^1]);
            }
        }
        catch (Exception error) when (IsCorruption(error))
        {
            Report(error);
            SkipTo(batch.LastOffset + 1, (sbyte)AcknowledgeType.Reject, pending);
        }
    }

    // Acknowledges the acquired offsets that have not been read and are below the given one.
    private void SkipTo(long end, sbyte type, Acknowledgements pending)
    {
        for (; _range < _ranges.Count; _range++)
        {
            var range = _ranges[_range];
            for (var offset = Math.Max(_nextOffset, range.FirstOffset); offset <= range.LastOffset && offset < end; _nextOffset = ++offset)
                pending.Add(partition, offset, type);
            if (range.LastOffset >= end)
                return;
        }
    }

    private void Report(Exception error) =>
        Error ??= new KafkaException(ErrorCode.CorruptMessage, $"Records of {partition.Partition} are corrupt: {error.Message}", error);
}
