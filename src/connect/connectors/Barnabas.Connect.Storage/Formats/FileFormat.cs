using Barnabas.Connect.Records;
using Barnabas.Connect.Storage.Buffering;
using Barnabas.Connect.Storage.Schemas;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>
/// Encodes records as rows, and turns buffered rows into a file. Every check of a record happens while it is encoded, so that one bad record cannot
/// block a file. Not thread-safe.
/// </summary>
internal abstract class FileFormat
{
    public abstract string Extension { get; }

    /// <summary>The last encoded row.</summary>
    public abstract ReadOnlySpan<byte> Row { get; }

    /// <summary>Encodes a record's non-null value into <see cref="Row"/>, and returns its schema if the format has schemas.</summary>
    /// <param name="record">The record.</param>
    /// <param name="isInUse">Checks the connector's other partitions if the record's partition has no stored offsets; otherwise null.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="Data.DataException">The record cannot be stored in this format.</exception>
    public abstract ValueTask<RowSchema?> EncodeAsync(SinkRecord record, DatasetUseCheck? isInUse, CancellationToken cancellationToken);

    /// <summary>Discards <see cref="Row"/>, and releases the buffers that a large record has grown above a size.</summary>
    public abstract void Trim(long maxBytes);

    /// <summary>The approximate memory that <see cref="Write"/> needs for rows of a total size.</summary>
    public virtual long EstimateWriteBytes(long rowBytes) => Math.Min(2 * rowBytes, 4 << 20);

    /// <summary>Writes a complete file and leaves the stream open.</summary>
    public abstract void Write(OutputFile file, Stream output, CancellationToken cancellationToken);
}
