using System.Buffers;
using System.Runtime.InteropServices;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Engine;

/// <summary>Copies of rows, which outlive their records so that another thread can insert them. Not thread-safe.</summary>
internal sealed class RowBatch
{
    private const int FullBytes = 512 * 1024;

    // A cell is its kind, its number or length, and its bytes.
    private const int HeaderBytes = 1 + sizeof(long);

    private ArrayBufferWriter<byte> _buffer = new();

    public bool IsFull => _buffer.WrittenCount >= FullBytes;

    public void Add(long id, ReadOnlySpan<Cell> cells)
    {
        var size = sizeof(long);
        foreach (ref readonly var cell in cells)
            size += HeaderBytes + cell.Bytes.Length;
        var rest = _buffer.GetSpan(size);
        MemoryMarshal.Write(rest, id);
        rest = rest[sizeof(long)..];
        foreach (ref readonly var cell in cells)
        {
            rest[0] = (byte)cell.Kind;
            MemoryMarshal.Write(rest[1..], cell.Kind is CellKind.Text or CellKind.Blob ? cell.Bytes.Length : cell.Bits);
            cell.Bytes.Span.CopyTo(rest[HeaderBytes..]);
            rest = rest[(HeaderBytes + cell.Bytes.Length)..];
        }
        _buffer.Advance(size);
    }

    /// <summary>Passes the rows, which have an ID and that many cells, to a writer, and empties the batch.</summary>
    public void MoveTo(RowWriter writer, int width)
    {
        for (var rest = _buffer.WrittenSpan; !rest.IsEmpty; writer.EndRow())
        {
            writer.Bind(CellKind.Integer, MemoryMarshal.Read<long>(rest), default);
            rest = rest[sizeof(long)..];
            for (var index = 0; index < width; index++)
            {
                var (kind, bits) = ((CellKind)rest[0], MemoryMarshal.Read<long>(rest[1..]));
                var length = kind is CellKind.Text or CellKind.Blob ? (int)bits : 0;
                writer.Bind(kind, bits, rest.Slice(HeaderBytes, length));
                rest = rest[(HeaderBytes + length)..];
            }
        }
        _buffer.ResetWrittenCount();
        if (_buffer.Capacity > 4 * FullBytes)
            _buffer = new();
    }
}
