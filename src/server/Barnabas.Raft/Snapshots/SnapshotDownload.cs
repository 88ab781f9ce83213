using Barnabas.Protocol.Compression;
using Barnabas.Storage;

namespace Barnabas.Raft.Snapshots;

/// <summary>A snapshot being downloaded from the leader. The file gets its final name when it is complete and flushed.</summary>
internal sealed class SnapshotDownload(IDisk disk, string path, OffsetAndEpoch id, int attempt) : IDisposable
{
    private readonly string _partPath = PartPath(path, attempt);
    private readonly IDiskFile _file = disk.Open(PartPath(path, attempt), DiskFileMode.CreateOrTruncate);
    private bool _isFinished;

    internal OffsetAndEpoch Id { get; } = id;

    internal long Position { get; private set; }

    internal void Write(ReadOnlySpan<byte> chunk)
    {
        _file.Write(chunk, Position);
        Position += chunk.Length;
    }

    /// <summary>Verifies the snapshot and gives it its final name.</summary>
    /// <exception cref="InvalidDataException">The snapshot is damaged.</exception>
    internal SnapshotReader Finish(BufferPool decompression)
    {
        var snapshot = SnapshotReader.Read(disk, _partPath, Id, decompression);
        _file.Flush();
        _file.Dispose();
        _isFinished = true;
        disk.Rename(_partPath, path);
        disk.FlushDirectory(Path.GetDirectoryName(path)!);
        return snapshot;
    }

    public void Dispose()
    {
        if (_isFinished)
            return;
        _isFinished = true;
        _file.Dispose();
        disk.DeleteFile(_partPath);
    }

    // An abandoned download may be disposed after another of the same snapshot has begun.
    private static string PartPath(string path, int attempt) =>
        FormattableString.Invariant($"{path[..^SnapshotFiles.Suffix.Length]}-{attempt}{SnapshotFiles.PartSuffix}");
}
