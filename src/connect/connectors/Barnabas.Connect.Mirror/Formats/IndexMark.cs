using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Formats;

/// <summary>A record of the offset index that states an event. docs/reference/stored-formats.md has the formats.</summary>
internal closed record IndexMark
{
    /// <summary>Returns null for the other records of the offset index.</summary>
    /// <exception cref="MalformedMessageException">The record is invalid.</exception>
    public static IndexMark? Parse(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        var keys = new MessageReader(key);
        return keys.ReadInt16() switch
        {
            LogMark.Version => LogMark.Read(keys, new MessageReader(value)),
            TopicMark.Version => TopicMark.Read(keys, new MessageReader(value)),
            _ => null,
        };
    }

    public byte[] Key() => RecordFields.Write(WriteKey);

    public byte[] Value() => RecordFields.Write(WriteValue);

    protected abstract void WriteKey(MessageWriter writer);

    protected abstract void WriteValue(MessageWriter writer);
}
