using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.File.Following;

/// <summary>
/// Tracks the current and next file across log rotation: rename, copy and truncate, delete and re-create, or a retargeted symbolic link. Used by one task.
/// </summary>
internal sealed class FileFollower(string path, TimeProvider time, ILogger logger) : IDisposable
{
    // A writer may keep appending for a while after its file is renamed.
    private static readonly TimeSpan RotationGracePeriod = TimeSpan.FromSeconds(1);

    private readonly RotatedFiles _rotated = new(path, logger);
    private readonly Queue<FollowedFile> _next = new();
    private long? _replacedAt;

    // The still empty file at the log's path, if it directly follows the current file. Truncation changes its modification time.
    private FileStat? _empty;

    /// <summary>The file that is read; null before <see cref="TryBegin"/>.</summary>
    public FollowedFile? Current { get; private set; }

    /// <summary>Whether the path currently exists.</summary>
    public bool Exists => FileStat.Of(path) is not null;

    /// <summary>Opens the file after the last line read, or at its beginning. Returns false if there is nothing to open yet.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to the file is denied.</exception>
    public bool TryBegin(FileSourceOffset? place)
    {
        Dispose();
        var live = FollowedFile.TryOpen(path);
        if (place is { Position: > 0 } && (live is null || !IsPlaceOf(live, place)))
        {
            live?.Rewind();
            var rotated = _rotated.From(place, live?.Facts);
            if (rotated.Count > 0)
                FileLogMessages.RestFound(logger, path, rotated[0].Path, place.Position);
            else if (live is not null && !IsMoved(live, place))
                rotated = GiveUp(place, live);
            foreach (var file in rotated)
                _next.Enqueue(file);
        }

        if (live is not null && _next.Count == 0)
            _next.Enqueue(live);
        else if (live is not null)
            EnqueueFilled(live);
        if (_next.Count == 0)
            return false;
        SwitchToNext();
        return true;
    }

    /// <summary>Reads the next bytes of the current file. See <see cref="FollowedFile.TryRead"/>.</summary>
    public bool TryRead(out ReadOnlySpan<byte> bytes)
    {
        var isWhole = Current!.TryRead(out bytes);
        if (bytes.Length > 0)
            _replacedAt = null;
        return isWhole;
    }

    /// <summary>Whether the current file has a successor and will not grow any more. Call it at the end of the file.</summary>
    public bool HasNext()
    {
        if (_next.Count > 0)
            return true;
        if (FileStat.Of(path) is not { } now || now.IsSameFile(Current!.Facts) || (now.Size == 0 && now == _empty))
            return false;
        _replacedAt ??= time.GetTimestamp();
        if (time.GetElapsedTime(_replacedAt.Value) < RotationGracePeriod || FollowedFile.TryOpen(path) is not { } live)
            return false;
        var rotated = _rotated.From(Current.PlaceAt(time.GetUtcNow()), live.Facts);
        // The first entry is the current file, renamed or compressed.
        if (rotated.Count > 0)
            rotated[0].Dispose();
        foreach (var file in rotated.Skip(1))
            _next.Enqueue(file);
        EnqueueFilled(live);
        if (_next.Count > 0)
            return true;
        (_empty, _replacedAt) = (now, null);
        return false;
    }

    /// <summary>Switches to the next file.</summary>
    public void SwitchToNext()
    {
        Current?.Dispose();
        Current = _next.Dequeue();
        _replacedAt = null;
        FileLogMessages.Reading(logger, Current.Path, Current.Position);
    }

    public void Dispose()
    {
        Current?.Dispose();
        Current = null;
        while (_next.TryDequeue(out var file))
            file.Dispose();
    }

    // Skip an empty file, because the writer may still be appending to the previous one.
    private void EnqueueFilled(FollowedFile live)
    {
        if (live.Facts is { IsRegular: true, Size: 0 })
            live.Dispose();
        else
            _next.Enqueue(live);
    }

    private static bool IsPlaceOf(FollowedFile live, FileSourceOffset place) =>
        place.File is { } mark ? mark.HasInodeOf(live.Facts) && live.TryGoTo(place) : live.TryGoTo(place) && live.IsAfterLineEnd;

    // A file with a different inode but the same content was moved to another disk or restored. Assume this only if there is enough content to compare, or if
    // the position was set manually.
    private static bool IsMoved(FollowedFile live, FileSourceOffset place)
    {
        if ((place.File is null || place.Position >= FileFingerprint.MaxHeadBytes) && live.TryGoTo(place))
            return true;
        live.Rewind();
        return false;
    }

    private List<FollowedFile> GiveUp(FileSourceOffset place, FollowedFile live)
    {
        FileLogMessages.RestNotFound(logger, path, place.Position);
        return place.ReadAt == 0 ? [] : _rotated.Since(place.ReadAt, live.Facts);
    }
}
