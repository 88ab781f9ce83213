using System.Numerics;
using Barnabas.Protocol.Buffers;

namespace Barnabas.Protocol;

public sealed partial class MessageWriter
{
    /// <summary>Slightly less than a pooled size, so that a chunk still fits that size with the element that completes it.</summary>
    private const int ChunkBytes = 960 * 1024;

    /// <summary>
    /// Writes a streamed array. A large one is moved to pooled chunks as it is written, because growing the buffer beyond the pooled sizes would cause a full
    /// garbage collection for every few messages.
    /// </summary>
    /// <exception cref="MessageEncodingException">The number of elements differs from the declared count.</exception>
    internal void WriteStreamed<T>(bool flexible, StreamedArray<T> array, short version, Action<T, MessageWriter, short> write)
    {
        WriteArrayLength(flexible, array.Count);
        // The bytes before the first element stay in place, because open frames and tags refer to their positions.
        var (start, count) = (_position, 0);
        foreach (var element in array.Elements)
        {
            write(element, this, version);
            count++;
            if (_splices.Count > 0)
                start = Math.Max(start, _splices[^1].At);
            if (_position - start >= ChunkBytes)
                MoveToChunk(start);
        }
        if (count != array.Count)
            throw new MessageEncodingException($"an array of {array.Count} elements produced {count}");
    }

    private void MoveToChunk(int start)
    {
        var length = _position - start;
        Meter?.Add(BitOperations.RoundUpToPowerOf2((uint)length));
        var chunk = ByteArrayPool.Instance.Rent(length);
        (_chunks ??= []).Add(chunk);
        _buffer.AsSpan(start, length).CopyTo(chunk);
        _splices.Add(new Splice(start, chunk.AsMemory(0, length)));
        _splicedLength = checked(_splicedLength + length);
        _position = start;
    }

    private void ReturnChunks()
    {
        if (_chunks is null)
            return;
        foreach (var chunk in _chunks)
            ByteArrayPool.Instance.Return(chunk);
        _chunks = null;
    }
}
