namespace Barnabas.Storage.Producers;

/// <summary>The <c>.snapshot</c> files in a partition directory. Guarded by the log's lock.</summary>
internal sealed class ProducerSnapshots
{
    private readonly IDisk _disk;
    private readonly SortedSet<long> _offsets = [];
    private string _directory;

    public ProducerSnapshots(IDisk disk, string directory, IEnumerable<long> offsets)
    {
        _disk = disk;
        _directory = directory;
        foreach (var offset in offsets)
            _offsets.Add(offset);
    }

    public long? LatestOffset => _offsets.Count == 0 ? null : _offsets.Max;

    public IReadOnlyCollection<long> Offsets => _offsets;

    /// <summary>The entries of a snapshot; null when it is damaged.</summary>
    public List<ProducerStateEntry>? TryRead(long offset)
    {
        try
        {
            return ProducerSnapshotFile.Decode(_disk.ReadAllBytes(PathOf(offset)));
        }
        catch (InvalidDataException)
        {
            return null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public void Write(long offset, ReadOnlySpan<byte> content, bool flush)
    {
        using (var file = _disk.Open(PathOf(offset), DiskFileMode.CreateOrTruncate))
        {
            file.Write(content, 0);
            if (flush)
                file.Flush();
        }

        _offsets.Add(offset);
        if (flush)
            _disk.FlushDirectory(_directory);
    }

    /// <summary>Opens the snapshot at the offset, so that it can be flushed without the log's lock; null if there is none.</summary>
    public IDiskFile? TryOpen(long offset) => _offsets.Contains(offset) ? _disk.Open(PathOf(offset), DiskFileMode.OpenExisting) : null;

    public void Delete(long offset)
    {
        if (_offsets.Remove(offset))
            _disk.DeleteFile(PathOf(offset));
    }

    /// <summary>Deletes the snapshots at or below the start offset and those above the end offset.</summary>
    public void DeleteOutside(long startOffset, long endOffset)
    {
        foreach (var offset in _offsets.Where(o => o > endOffset || o <= startOffset).ToArray())
            Delete(offset);
    }

    /// <summary>Deletes snapshots without a matching segment. Keeps the newest one if it is above all base offsets, as after a clean shutdown.</summary>
    public void DeleteStray(IReadOnlyCollection<long> segmentBaseOffsets)
    {
        if (segmentBaseOffsets.Count == 0)
            return;
        var highest = segmentBaseOffsets.Max();
        var stray = _offsets.Where(o => !segmentBaseOffsets.Contains(o)).ToArray();
        for (var i = 0; i < stray.Length; i++)
        {
            if (i < stray.Length - 1 || stray[i] < highest)
                Delete(stray[i]);
        }
    }

    /// <summary>Removes a snapshot and renames its file for delayed deletion. Returns the new path, or null if there is no snapshot.</summary>
    public string? MarkDeleted(long offset)
    {
        if (!_offsets.Remove(offset))
            return null;
        var path = PathOf(offset);
        if (!_disk.FileExists(path))
            return null;
        _disk.Rename(path, path + LogFileNames.DeletedSuffix);
        return path + LogFileNames.DeletedSuffix;
    }

    public void MovedTo(string directory) => _directory = directory;

    private string PathOf(long offset) => Path.Combine(_directory, LogFileNames.ForOffset(offset, LogFileNames.SnapshotSuffix));
}
