using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Publishing;

/// <summary>Buffers the records of a metadata transaction (KIP-868) until it ends, and discards them if it aborts. Not thread-safe.</summary>
internal sealed class TransactionFilter
{
    private readonly List<(IMetadataRecord Record, long Offset)> _held = [];

    /// <summary>The start offset of the open transaction, or null.</summary>
    internal long? OpenOffset { get; private set; }

    /// <summary>Processes one record and appends the records that become visible to the list.</summary>
    /// <exception cref="InvalidDataException">A transaction is nested, or ends without a begin record.</exception>
    internal void Add(VersionedRecord record, long offset, List<(IMetadataRecord Record, long Offset)> visible)
    {
        switch (record.Record)
        {
            case BeginTransactionRecord:
                if (OpenOffset is not null)
                    throw new InvalidDataException(
                        $"A metadata transaction begins at offset {offset} while the transaction from offset {OpenOffset} is still open."
                    );
                OpenOffset = offset;
                break;
            case EndTransactionRecord:
                End(offset);
                visible.AddRange(_held);
                _held.Clear();
                break;
            case AbortTransactionRecord:
                End(offset);
                _held.Clear();
                break;
            default:
                (OpenOffset is null ? visible : _held).Add((record.Record, offset));
                break;
        }
    }

    /// <summary>Discards the open transaction, for example when a snapshot is loaded.</summary>
    internal void Clear()
    {
        OpenOffset = null;
        _held.Clear();
    }

    private void End(long offset)
    {
        if (OpenOffset is null)
            throw new InvalidDataException($"A metadata transaction ends at offset {offset}, but no transaction is open.");
        OpenOffset = null;
    }
}
