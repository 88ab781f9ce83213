using System.Buffers;
using Barnabas.Fms.Filtering;
using Barnabas.Protocol.Records;

namespace Barnabas.Fms.Relaying;

/// <summary>Forwards records that contain a keyword, unchanged.</summary>
internal sealed class FilterStage(KeywordFilter filter) : IRecordStage
{
    public int WarmUpRecords => 0;

    public void Forget(int partition)
    {
        // The filter is stateless.
    }

    public bool Process(int partition, in RecordView record, IBufferWriter<byte>? output)
    {
        var value = record.ValueBytes.Span;
        if (output is null || !filter.Matches(value))
            return false;
        output.Write(value);
        return true;
    }
}
