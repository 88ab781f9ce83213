using System.IO.Compression;
using System.IO.Hashing;

namespace Barnabas.Connect.Cdc.MySql.Binlog;

/// <summary>Verifies events, tracks their positions and unpacks compressed transactions one event at a time. Does no I/O. Not thread-safe.</summary>
internal sealed class EventFramer : IDisposable
{
    private const int HeaderBytes = 19;
    private const int ChecksumBytes = 4;
    private const int IgnorableFlag = 0x80;
    private const long PositionRange = 1L << 32;

    // The first event precedes the format description, and has the checksum that the client has requested.
    private bool _hasChecksums = true;
    private BinlogPosition _position = new("", 0);
    private BinlogEvent _container;
    private Stream? _payload;
    private long _payloadBytes;

    /// <summary>Whether <see cref="ReadUnpacked"/> has another event.</summary>
    public bool IsUnpacking => _payloadBytes > 0;

    /// <summary>Parses an event from the server.</summary>
    /// <exception cref="MalformedBinlogException">The event is corrupt.</exception>
    public BinlogEvent Read(ReadOnlyMemory<byte> bytes)
    {
        var (read, size, end) = ReadHeader(bytes.Span);
        if (size != bytes.Length)
            throw new MalformedBinlogException($"the event after {_position} has a wrong size");
        if (read.Type == EventType.FormatDescription)
            _hasChecksums = bytes.Span[^(ChecksumBytes + 1)] == 1;
        else if (_hasChecksums && (size < HeaderBytes + ChecksumBytes || !HasValidChecksum(bytes.Span)))
            throw new MalformedBinlogException($"the event after {_position} has an invalid checksum");
        var body = bytes[HeaderBytes..Math.Max(HeaderBytes, bytes.Length - (_hasChecksums ? ChecksumBytes : 0))];

        var start = _position;
        if (read.Type == EventType.Rotate)
        {
            var reader = new BinlogReader(body.Span);
            var offset = reader.ReadLittle(8);
            _position = new(reader.ReadText(reader.Rest.Length), offset);
        }
        else if (end > 0 && read.Type is not (EventType.Heartbeat or EventType.HeartbeatV2 or EventType.FormatDescription))
        {
            // A large transaction can take a file beyond the 32 bits of this field.
            end += _position.Offset & -PositionRange;
            _position = _position with { Offset = end + (_position.Offset - end > PositionRange / 2 ? PositionRange : 0) };
            start = _position with { Offset = _position.Offset - size };
        }
        else if (end == 0 && IsCached(read.Type))
        {
            _position = _position with { Offset = _position.Offset + size };
        }
        read = read with { Start = start, End = _position, Body = body };
        return read.Type == EventType.TransactionPayload ? Unpack(read) : read;
    }

    /// <summary>Returns the next event of the current compressed transaction.</summary>
    public BinlogEvent ReadUnpacked()
    {
        var (read, size, _) = ReadHeader(BinlogEvent.ReadExactly(_payload!, HeaderBytes));
        if (size > _payloadBytes)
            throw new MalformedBinlogException($"an event exceeds the compressed transaction at {_container.Start}");
        _payloadBytes -= size;
        return read with { Start = _container.Start, End = _container.End, Body = BinlogEvent.ReadExactly(_payload!, size - HeaderBytes) };
    }

    public void Dispose() => _payload?.Dispose();

    private static (BinlogEvent Event, long Size, long End) ReadHeader(ReadOnlySpan<byte> bytes)
    {
        var reader = new BinlogReader(bytes);
        var (seconds, type, server, size, end) = (
            reader.ReadLittle(4),
            (EventType)reader.ReadByte(),
            reader.ReadLittle(4),
            reader.ReadLittle(4),
            reader.ReadLittle(4)
        );
        return (new(type, seconds, server, (reader.ReadLittle(2) & IgnorableFlag) != 0, default, default, default), size, end);
    }

    // Since version 11.4, MariaDB copies the events of a transaction from its cache to the binlog without setting their positions.
    private static bool IsCached(EventType type) =>
        type
            is EventType.Query
                or EventType.IntVar
                or EventType.Rand
                or EventType.UserVar
                or (>= EventType.TableMap and <= EventType.DeleteRowsV1)
                or EventType.AnnotateRows
                or (>= EventType.CompressedQuery and <= EventType.CompressedDeleteRowsV1);

    private static bool HasValidChecksum(ReadOnlySpan<byte> bytes) =>
        Crc32.HashToUInt32(bytes[..^ChecksumBytes]) == new BinlogReader(bytes[^ChecksumBytes..]).ReadLittle(ChecksumBytes);

    private BinlogEvent Unpack(BinlogEvent container)
    {
        const int Zstd = 0;
        var reader = new BinlogReader(container.Body.Span);
        var (compression, size) = (-1L, -1L);
        for (long field; (field = reader.ReadPacked()) != 0; )
        {
            var value = new BinlogReader(reader.Take(reader.ReadPacked())).ReadPacked();
            (compression, size) = (field == 2 ? value : compression, field == 3 ? value : size);
        }

        // The bytes stay valid, because the next event is not received before this one has been unpacked.
        System.Runtime.InteropServices.MemoryMarshal.TryGetArray(container.Body[^reader.Rest.Length..], out var data);
        var stored = new MemoryStream(data.Array!, data.Offset, data.Count);
        _payload?.Dispose();
        _payload = compression == Zstd ? new ZstandardStream(stored, CompressionMode.Decompress) : stored;
        (_container, _payloadBytes) = (container, compression == Zstd ? size : data.Count);
        return ReadUnpacked();
    }
}
