using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using Barnabas.Protocol;
using Barnabas.Protocol.Buffers;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consumer.Fetching;

/// <summary>
/// The records of one partition from one fetch response, and the read position in them. Decompresses one batch at a time, and a large batch in chunks.
/// Owned by the poll that takes it; dispose it to release its memory.
/// </summary>
internal sealed class FetchedPartition : IDisposable
{
    private const int MaxWholeBatchBytes = 8 * 1024 * 1024;

    // A chunk, and the window of its decompressor.
    private const int ChunkerBytes = 10 * 1024 * 1024;

    // Roughly the size of the objects that a poll creates, which dominates for tiny records and headers.
    private const int RecordOverheadBytes = 128;
    private const int HeaderOverheadBytes = 96;

    private static readonly BufferPool WholeBatches = new(ByteArrayPool.Instance, MaxWholeBatchBytes);

    private readonly SharedFrame _frame;
    private readonly AbortedTransactions? _aborted;
    private readonly bool _checkCrcs;
    private RecordBatchEnumerable.Enumerator _batches;
    private RecordEnumerator _records;
    private BatchChunker? _chunker;
    private bool _inBatch;
    private bool _isSuspended;
    private bool _disposed;
    private KafkaException? _failure;

    [SuppressMessage("Performance", "CA1859", Justification = "The frame outlives the partition.")]
    public FetchedPartition(
        PartitionState state,
        long fromOffset,
        ReadOnlyMemory<byte> records,
        SharedFrame frame,
        AbortedTransactions? aborted,
        bool checkCrcs
    )
    {
        State = state;
        PositionVersion = state.PositionVersion;
        NextOffset = fromOffset;
        SizeInBytes = records.Length;
        _frame = frame;
        _aborted = aborted;
        _checkCrcs = checkCrcs;
        _batches = RecordBatches.EnumerateComplete(records).GetEnumerator();
        frame.Hold();
    }

    public PartitionState State { get; }

    /// <summary>The partition's position version at the time of the fetch.</summary>
    public int PositionVersion { get; }

    public int SizeInBytes { get; }

    /// <summary>The next offset to read. All earlier offsets were read or skipped.</summary>
    public long NextOffset { get; private set; }

    /// <summary>The leader epoch of the current batch.</summary>
    public int LeaderEpoch { get; private set; } = -1;

    public TimestampType TimestampType { get; private set; }

    /// <summary>The batch that <see cref="MoveNextBatch"/> found.</summary>
    public RecordBatch Batch => _batches.Current;

    /// <summary>The current record. Valid until the next <see cref="MoveNext"/> call.</summary>
    public ref readonly RecordView Record => ref _records.Current;

    /// <summary>The enumerator that is at <see cref="Record"/>.</summary>
    public ref readonly RecordEnumerator Records => ref _records;

    /// <summary>Whether <see cref="Record"/> has the batch's base offset, and <see cref="Records"/> covers the whole batch.</summary>
    public bool IsAtBatchStart => Record.OffsetDelta == 0 && _chunker is null;

    /// <summary>The approximate memory that a copy of <see cref="Record"/> takes.</summary>
    public long RecordMemoryBytes => Record.SizeInBytes + RecordOverheadBytes + ((long)Record.HeaderCount * HeaderOverheadBytes);

    /// <summary>The response, which stays in memory as a whole while this part of it is buffered.</summary>
    public SharedFrame Frame => _frame;

    /// <summary>The approximate memory of the current batch, in addition to the frame. <see cref="Suspend"/> releases it.</summary>
    public long DecompressedBytes =>
        !_inBatch || _isSuspended || Batch.Compression == CompressionType.None ? 0
        : _chunker is not null ? ChunkerBytes
        : BitOperations.RoundUpToPowerOf2((uint)_records.UncompressedBytes);

    /// <summary>Whether the data is still valid, meaning that no seek or reset has happened since the fetch.</summary>
    public bool IsCurrent => PositionVersion == State.PositionVersion;

    /// <summary>Finds the next record to deliver.</summary>
    /// <exception cref="KafkaException">A batch is corrupt.</exception>
    public bool MoveNext()
    {
        if (_failure is not null)
            throw _failure;
        try
        {
            while (true)
            {
                while (_inBatch && _records.MoveNext())
                {
                    ref readonly var record = ref _records.Current;
                    // A fetch that starts mid-batch returns the whole batch.
                    if (record.Offset < NextOffset)
                        continue;
                    NextOffset = record.Offset + 1;
                    return true;
                }

                if (_chunker is not null && MoveNextChunk(_chunker))
                    continue;
                if (!_isSuspended)
                {
                    LeaveBatch();
                    if (!MoveNextBatch())
                        return false;
                }

                EnterBatch();
            }
        }
        catch (Exception error) when (error is InvalidRecordException or MalformedMessageException or CorruptRecordException)
        {
            throw Corrupt(error);
        }
        catch (KafkaException error)
        {
            // For example, a record that is too large. The next call must not continue after it.
            _failure = error;
            throw;
        }
    }

    /// <summary>Advances to the next batch that has records to deliver.</summary>
    /// <exception cref="KafkaException">A batch is corrupt.</exception>
    public bool MoveNextBatch()
    {
        if (_failure is not null)
            throw _failure;
        try
        {
            while (_batches.MoveNext())
            {
                var batch = _batches.Current;
                if (_checkCrcs)
                    batch.EnsureValid();
                // Update the epoch for skipped batches too: a later position with an older epoch would look like a truncation.
                LeaderEpoch = batch.PartitionLeaderEpoch;
                if ((_aborted?.IsAborted(batch) ?? false) || batch.IsControl || batch.LastOffset < NextOffset)
                {
                    NextOffset = Math.Max(NextOffset, batch.NextOffset);
                    continue;
                }

                TimestampType = batch.TimestampType;
                return true;
            }

            return false;
        }
        catch (Exception error) when (error is InvalidRecordException or MalformedMessageException or CorruptRecordException)
        {
            throw Corrupt(error);
        }
    }

    /// <summary>Finishes the current batch after all of its records were read.</summary>
    public void LeaveBatch()
    {
        if (!_inBatch)
            return;
        ReleaseRecords();
        _inBatch = false;
        // Compaction may have removed the last records of the batch.
        NextOffset = Math.Max(NextOffset, Batch.NextOffset);
    }

    /// <summary>Returns true if the current batch was partly read, in which case a batch reader must return it first.</summary>
    public bool ReenterBatch()
    {
        if (!_inBatch)
            return false;
        ReleaseRecords();
        _inBatch = false;
        return Batch.LastOffset >= NextOffset;
    }

    /// <summary>Advances the offset past the current batch. Used by batch readers, which do not iterate records.</summary>
    public void SkipBatch() => NextOffset = Math.Max(NextOffset, Batch.NextOffset);

    /// <summary>Releases the decompressed batch between polls. The next move decompresses it again.</summary>
    public void Suspend()
    {
        if (DecompressedBytes == 0)
            return;
        ReleaseRecords();
        _isSuspended = true;
    }

    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        ReleaseRecords();
        _inBatch = false;
        _frame.Release();
    }

    private void EnterBatch()
    {
        _isSuspended = false;
        if (State.HasLargeBatches || !TryDecompressWhole())
        {
            _chunker = BatchChunker.TryOpen(Batch);
            State.HasLargeBatches = _chunker is not null;
            if (_chunker is null)
                _records = Batch.Records().GetEnumerator();
        }

        _inBatch = true;
    }

    private bool TryDecompressWhole()
    {
        try
        {
            _records = Batch.Records(WholeBatches).GetEnumerator();
            return true;
        }
        catch (DecompressedSizeExceededException)
        {
            return false;
        }
    }

    private bool MoveNextChunk(BatchChunker chunker)
    {
        if (chunker.ReadChunk() is { } chunk)
        {
            _records = chunk.Records().GetEnumerator();
            return true;
        }

        State.HasLargeBatches = chunker.DecompressedBytes > MaxWholeBatchBytes;
        return false;
    }

    private void ReleaseRecords()
    {
        _records.Dispose();
        _records = default;
        _chunker?.Dispose();
        _chunker = null;
        _isSuspended = false;
    }

    // The failure is permanent: records after a corrupt batch must not be delivered.
    private KafkaException Corrupt(Exception error) =>
        _failure = new KafkaException(
            ErrorCode.CorruptMessage,
            $"Received exception when fetching the next record from {State.Partition}. "
                + $"If needed, please seek past the record to continue consumption. ({error.Message} At offset {NextOffset}.)",
            error
        );
}
