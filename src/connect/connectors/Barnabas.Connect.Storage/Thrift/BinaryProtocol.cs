using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Barnabas.Connect.Storage.Thrift;

/// <summary>Exchanges messages in Thrift's unframed binary protocol, one call at a time.</summary>
internal sealed class BinaryProtocol(Stream stream)
{
    private const int MaxResponseBytes = 64 << 20;
    private const int MaxDepth = 32;
    public const int Call = unchecked((int)0x80010001);
    public const int Reply = Call + 1;
    public const int Failure = Call + 2;

    private readonly byte[] _buffer = new byte[16 << 10];
    private Memory<byte> _unread;
    private long _budget;

    /// <summary>Returns the result struct, or the server's TApplicationException if <c>IsFailure</c> is set.</summary>
    /// <exception cref="IOException">The connection has failed, or the response is malformed.</exception>
    public async Task<(ThriftStruct Result, bool IsFailure)> CallAsync(string method, ThriftStruct arguments, CancellationToken token)
    {
        await SendAsync(Call, method, arguments, token);
        var (kind, _, result) = await ReceiveAsync(token);
        return (result, kind != Reply);
    }

    public async Task SendAsync(int kind, string method, ThriftStruct body, CancellationToken token)
    {
        var message = new ArrayBufferWriter<byte>();
        foreach (var part in (object[])[kind, method, 1, body])
            Write(message, part);
        await stream.WriteAsync(message.WrittenMemory, token);
    }

    public async Task<(int Kind, string Method, ThriftStruct Body)> ReceiveAsync(CancellationToken token)
    {
        _budget = MaxResponseBytes;
        var kind = (int)await ReadAsync(ThriftType.Int32, 0, token);
        if (kind is not (Call or Reply or Failure))
            throw new IOException("the response is not in Thrift's binary protocol");
        var method = ThriftStruct.TextOf(await ReadAsync(ThriftType.Binary, 0, token))!;
        await ReadAsync(ThriftType.Int32, 0, token);
        return (kind, method, (ThriftStruct)await ReadAsync(ThriftType.Struct, 0, token));
    }

    private static void Write(ArrayBufferWriter<byte> output, object value)
    {
        switch (value)
        {
            case string or byte[]:
                var bytes = value as byte[] ?? Encoding.UTF8.GetBytes((string)value);
                Write(output, bytes.Length);
                output.Write(bytes);
                break;
            case ThriftStruct structure:
                foreach (var (id, field) in structure.Fields)
                    WriteAll((sbyte)ThriftStruct.TypeOf(field), id, field);
                Write(output, (sbyte)ThriftType.Stop);
                break;
            case ThriftList list:
                WriteAll([(sbyte)list.ItemType, list.Items.Count, .. list.Items]);
                break;
            case ThriftMap map:
                WriteAll([(sbyte)map.KeyType, (sbyte)map.ValueType, map.Entries.Count, .. map.Entries.SelectMany(entry => (object[])[entry.Key, entry.Value])]);
                break;
            default:
                Span<byte> number = stackalloc byte[sizeof(long)];
                BinaryPrimitives.WriteInt64BigEndian(number, value is double real ? BitConverter.DoubleToInt64Bits(real) : ((IConvertible)value).ToInt64(null));
                output.Write(number[^SizeOf(ThriftStruct.TypeOf(value))..]);
                break;
        }

        void WriteAll(params object[] values) => Array.ForEach(values, item => Write(output, item));
    }

    private static int SizeOf(ThriftType type) =>
        type switch
        {
            ThriftType.Bool or ThriftType.Byte => 1,
            ThriftType.Int16 => 2,
            ThriftType.Int32 => 4,
            ThriftType.Int64 or ThriftType.Double => 8,
            _ => throw new IOException($"the response has the unknown Thrift type {type}"),
        };

    private async Task<object> ReadAsync(ThriftType type, int depth, CancellationToken token)
    {
        switch (depth < MaxDepth ? type : throw new IOException("the response is nested too deeply"))
        {
            case ThriftType.Binary:
                return await ReadBytesAsync(await ReadCountAsync(), token);
            case ThriftType.Struct:
                var structure = new ThriftStruct();
                while (await ReadTypeAsync() is not ThriftType.Stop and var field)
                    structure[(short)await ReadPartAsync(ThriftType.Int16)] = await ReadPartAsync(field);
                return structure;
            case ThriftType.List or ThriftType.Set:
                var (itemType, items) = (await ReadTypeAsync(), new List<object>());
                for (var left = await ReadCountAsync(); left > 0; left--)
                    items.Add(await ReadPartAsync(itemType));
                return new ThriftList(itemType, items, type == ThriftType.Set);
            case ThriftType.Map:
                var (keyType, valueType, entries) = (await ReadTypeAsync(), await ReadTypeAsync(), new List<(object, object)>());
                for (var left = await ReadCountAsync(); left > 0; left--)
                    entries.Add((await ReadPartAsync(keyType), await ReadPartAsync(valueType)));
                return new ThriftMap(keyType, valueType, entries);
        }
        var bits = (await ReadBytesAsync(SizeOf(type), token)).Aggregate(0L, (sum, next) => sum << 8 | next);
        return type switch
        {
            ThriftType.Bool => bits != 0,
            ThriftType.Byte => (sbyte)bits,
            ThriftType.Int16 => (short)bits,
            ThriftType.Int32 => (int)bits,
            ThriftType.Double => BitConverter.Int64BitsToDouble(bits),
            _ => (object)bits,
        };

        Task<object> ReadPartAsync(ThriftType part) => ReadAsync(part, depth + 1, token);

        async Task<ThriftType> ReadTypeAsync() => (ThriftType)(await ReadBytesAsync(1, token))[0];

        async Task<int> ReadCountAsync() => (int)await ReadPartAsync(ThriftType.Int32);
    }

    // Each value also counts for the object that holds it.
    private async ValueTask<byte[]> ReadBytesAsync(int count, CancellationToken token)
    {
        if (count < 0 || (_budget -= count + 16L) < 0)
            throw new IOException("the response is too large");
        var bytes = new byte[count];
        for (var filled = 0; filled < count; )
        {
            if (_unread.IsEmpty)
                _unread = _buffer.AsMemory(0, await stream.ReadAtLeastAsync(_buffer, 1, cancellationToken: token));
            var length = Math.Min(count - filled, _unread.Length);
            _unread[..length].CopyTo(bytes.AsMemory(filled));
            (filled, _unread) = (filled + length, _unread[length..]);
        }
        return bytes;
    }
}
