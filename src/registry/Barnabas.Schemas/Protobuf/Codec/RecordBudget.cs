namespace Barnabas.Schemas.Protobuf;

/// <summary>Limits the estimated memory of one record's objects, which can be a hundred times larger than their encoding. Not thread-safe.</summary>
internal sealed class RecordBudget(int? maxValues = null)
{
    private const int BytesPerValue = 48;
    private const int BytesPerMessage = 256;

    private readonly long _maxBytes = (long?)maxValues * BytesPerValue ?? 2 * SchemaLimits.MaxDecodedBytes;
    private long _bytes;

    public void AddMessage(int depth)
    {
        ProtoLimits.CheckDataDepth(depth);
        AddBytes(BytesPerMessage);
    }

    public void AddValues(int count) => AddBytes((long)count * BytesPerValue);

    public void AddBytes(long count)
    {
        if ((_bytes += count) > _maxBytes)
            throw new InvalidDataException($"The message needs more than {_maxBytes >> 20} MiB of memory.");
    }
}
