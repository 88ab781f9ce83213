using System.Buffers.Binary;
using Barnabas.Protocol.Records;
using Barnabas.Storage;

namespace Barnabas.Raft.Log;

/// <summary>
/// The file <c>committed-offset</c>, which stores an offset up to which the metadata log was committed and flushed. A log that ends before that offset has
/// lost records, whereas a torn write can only occur after that offset. An outdated offset is still a valid lower bound, so updates overwrite the file
/// without a flush, and a damaged file is treated as missing. Apache Kafka ignores the file. Not thread-safe.
/// </summary>
internal sealed class CommittedOffsetFile : IDisposable
{
    public const string FileName = "committed-offset";

    private const int CrcPosition = 13;
    private const int Size = CrcPosition + sizeof(uint);

    private readonly IDisk _disk;
    private readonly string _directory;
    private IDiskFile? _file;

    public CommittedOffsetFile(IDisk disk, string directory)
    {
        _disk = disk;
        _directory = directory;
        Path = System.IO.Path.Combine(directory, FileName);
        var bytes = disk.FileExists(Path) ? disk.ReadAllBytes(Path).AsSpan() : [];
        if (bytes.Length != Size || Crc32C.Compute(bytes[..CrcPosition]) != BinaryPrimitives.ReadUInt32BigEndian(bytes[CrcPosition..]))
            return;
        End = new OffsetAndEpoch(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt32BigEndian(bytes[8..]));
        HasPeers = bytes[12] != 0;
    }

    public string Path { get; }

    /// <summary>The offset after the last committed record, and that record's epoch; zero if unknown.</summary>
    public OffsetAndEpoch End { get; private set; }

    /// <summary>Whether the quorum had other voters. This flag is stored in the file because a damaged log may have lost its voter records.</summary>
    public bool HasPeers { get; private set; }

    public void Update(OffsetAndEpoch end, bool hasPeers)
    {
        if (end == End && hasPeers == HasPeers)
            return;
        Span<byte> bytes = stackalloc byte[Size];
        BinaryPrimitives.WriteInt64BigEndian(bytes, end.Offset);
        BinaryPrimitives.WriteInt32BigEndian(bytes[8..], end.Epoch);
        bytes[12] = hasPeers ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt32BigEndian(bytes[CrcPosition..], Crc32C.Compute(bytes[..CrcPosition]));
        (_file ??= _disk.Open(Path, DiskFileMode.OpenOrCreate)).Write(bytes, 0);
        (End, HasPeers) = (end, hasPeers);
    }

    /// <summary>Makes the file durable.</summary>
    public void Flush()
    {
        if (!_disk.FileExists(Path))
            return;
        (_file ??= _disk.Open(Path, DiskFileMode.OpenExisting)).Flush();
        _disk.FlushDirectory(_directory);
    }

    public void Dispose() => _file?.Dispose();
}
