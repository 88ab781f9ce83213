using System.Text;

namespace Barnabas.Protocol;

public sealed partial class MessageWriter
{
    private const int TruncatedMessageLength = 4096;

    /// <summary>Writes a string. An error message that is too long is truncated.</summary>
    /// <exception cref="MessageEncodingException">The string is null, or longer than 32767 bytes.</exception>
    public void WriteString(bool flexible, string? value, string field)
    {
        if (value is null)
            throw MessageEncodingException.ForNull(field);
        var length = Encoding.UTF8.GetByteCount(value);
        // An error message can quote a request's strings, and must still reach the client.
        if (length > short.MaxValue && field.EndsWith("ErrorMessage", StringComparison.OrdinalIgnoreCase))
            length = Encoding.UTF8.GetByteCount(value = value[..TruncatedMessageLength] + "...");
        if (length > short.MaxValue)
            throw MessageEncodingException.ForLongString(field, length);
        if (flexible)
            WriteUnsignedVarint((uint)length + 1);
        else
            WriteInt16((short)length);
        Encoding.UTF8.GetBytes(value, Claim(length));
    }

    /// <summary>Writes a string or null.</summary>
    /// <exception cref="MessageEncodingException">The string is longer than 32767 bytes.</exception>
    public void WriteNullableString(bool flexible, string? value, string field)
    {
        if (value is not null)
            WriteString(flexible, value, field);
        else if (flexible)
            WriteUnsignedVarint(0);
        else
            WriteInt16(-1);
    }

    /// <summary>Writes bytes.</summary>
    public void WriteBytes(bool flexible, ReadOnlyMemory<byte> value)
    {
        WriteBytesLength(flexible, value.Length);
        WriteRaw(value.Span);
    }

    /// <summary>Writes bytes or null.</summary>
    public void WriteNullableBytes(bool flexible, ReadOnlyMemory<byte>? value)
    {
        if (value is { } bytes)
            WriteBytes(flexible, bytes);
        else
            WriteBytesLength(flexible, -1);
    }

    /// <summary>Writes records or null; large ones and file ranges are spliced, not copied, and must not change until they are sent.</summary>
    public void WriteRecords(bool flexible, ReadOnlyMemory<byte>? value)
    {
        WriteBytesLength(flexible, value?.Length ?? -1);
        if (value is not { } records)
            return;
        var isCopied = records.Length < SpliceThreshold && (_position < MaxMeteredCopyBytes || Meter is null || records.Length < BytesPerSplice);
        if (isCopied && !Buffers.FileMemory.TryGet(records, out _, out _, out _))
        {
            WriteRaw(records.Span);
            return;
        }
        Meter?.Add(BytesPerSplice);
        _splices.Add(new Splice(_position, records));
        _splicedLength = checked(_splicedLength + records.Length);
    }

    private void WriteBytesLength(bool flexible, int length)
    {
        if (flexible)
            WriteUnsignedVarint((uint)(length + 1));
        else
            WriteInt32(length);
    }
}
