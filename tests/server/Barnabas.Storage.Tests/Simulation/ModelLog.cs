using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Tests.Simulation;

/// <summary>A batch the model appended, exactly as it must be read back.</summary>
internal sealed record ModelBatch(byte[] Bytes)
{
    public RecordBatch Batch => new(Bytes);

    public long BaseOffset => Batch.BaseOffset;

    public long NextOffset => Batch.NextOffset;
}

/// <summary>The expected contents of a log: its batches and the offset up to which they must be durable.</summary>
internal sealed class ModelLog
{
    public List<ModelBatch> Batches { get; } = [];

    /// <summary>The offset below which records must survive a crash.</summary>
    public long DurableOffset { get; set; }

    public long LogStartOffset { get; set; }

    public long LogEndOffset => Batches.Count == 0 ? Floor : Batches[^1].NextOffset;

    /// <summary>The log end offset if there are no batches.</summary>
    public long Floor { get; set; }

    /// <summary>The batches of an append that a crash interrupted, which may or may not survive.</summary>
    public List<ModelBatch> InFlight { get; } = [];

    public void Truncate(long offset)
    {
        Batches.RemoveAll(b => b.NextOffset > offset);
        DurableOffset = Math.Min(DurableOffset, LogEndOffset);
        LogStartOffset = Math.Min(LogStartOffset, LogEndOffset);
    }
}
