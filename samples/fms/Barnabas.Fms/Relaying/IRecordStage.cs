using System.Buffers;
using Barnabas.Protocol.Records;

namespace Barnabas.Fms.Relaying;

/// <summary>The per-record processing of a <see cref="RecordRelay"/>. Called by one thread at a time; must not block.</summary>
internal interface IRecordStage
{
    /// <summary>The number of records before the committed offset to replay on assignment, to rebuild state.</summary>
    int WarmUpRecords { get; }

    /// <summary>Discards the state of a partition.</summary>
    void Forget(int partition);

    /// <summary>Writes the output for a record. Returns false if there is no output.</summary>
    /// <param name="partition">The partition it comes from.</param>
    /// <param name="record">The record.</param>
    /// <param name="output">Receives the value; null during warm-up replay, when nothing is sent.</param>
    bool Process(int partition, in RecordView record, IBufferWriter<byte>? output);
}
