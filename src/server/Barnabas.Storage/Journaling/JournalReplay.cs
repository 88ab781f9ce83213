using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// Copies the entries of the previous process's journals back to their segments, before the logs are loaded. A segment only grows while its
/// <see cref="JournalMarker"/> exists, so replaying an entry again, or one that was already flushed, changes nothing. Every log is matched with all journals,
/// because an operator may have moved it to another log directory. Only <see cref="Restore"/> is thread-safe.
/// </summary>
internal sealed class JournalReplay(LogServices services) : IDisposable
{
    private readonly List<StoredJournal> _journals = [];

    /// <summary>Reads a log directory's journals. It has none after a clean shutdown.</summary>
    public void Read(LogDirectoryState directory)
    {
        foreach (var entry in services.Disk.List(directory.Path))
        {
            if (!entry.IsDirectory && Journal.IsFileName(entry.Name))
                _journals.Add(Read(directory, Path.Combine(directory.Path, entry.Name)));
        }
    }

    /// <summary>Durably restores the journaled appends of a partition directory, and removes its markers.</summary>
    /// <returns>The offset up to which the log is known to have been durable, or null if it has no marker and its directory is unchanged.</returns>
    /// <exception cref="InvalidDataException">The journal of a marker is missing. Nothing was changed.</exception>
    public long? Restore(string directory, IReadOnlyList<DiskEntry> entries)
    {
        var disk = services.Disk;
        (long Token, StoredJournal Journal)[] markers = [.. JournalMarker.TokensIn(entries).Select(token => (token, JournalOf(directory, token)))];
        if (markers.Length == 0)
            return null;
        var durableOffset = markers.SelectMany(static marker => marker.Journal.Entries[marker.Token]).Max(static long? (entry) => entry.DurableOffset) ?? 0;
        foreach (var (token, journal) in markers)
        {
            foreach (var segment in journal.Entries[token].Where(static entry => entry.Length > 0).GroupBy(static entry => entry.Address.BaseOffset))
                RestoreSegment(journal.File, Path.Combine(directory, LogFileNames.ForOffset(segment.Key, LogFileNames.LogSuffix)), segment, durableOffset);
            Interlocked.Increment(ref journal.ReplayedLogs);
            JournalMarker.Delete(disk, directory, token);
        }

        disk.FlushDirectory(directory);
        return durableOffset;
    }

    /// <summary>Deletes a directory's journals after the logs of all directories have been loaded, and allows a new one.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="isAnyOffline">Whether another directory has failed to load. The journals are then kept, because a log may have been moved there.</param>
    public void Complete(LogDirectoryState directory, bool isAnyOffline)
    {
        foreach (var journal in _journals.Where(journal => journal.Directory == directory))
        {
            if (journal.ReplayedLogs > 0)
                JournalLogMessages.Replayed(services.Logger, journal.File.Path, journal.ReplayedLogs);
            if (isAnyOffline)
                continue;
            if (journal.ReplayedLogs == 0 && journal.Entries.Count > 0)
                JournalLogMessages.Discarded(services.Logger, journal.File.Path);
            journal.File.Dispose();
            services.Disk.DeleteFile(journal.File.Path);
            services.Disk.FlushDirectory(directory.Path);
        }

        services.FlusherOf(directory).EnableJournal();
    }

    public void Dispose()
    {
        foreach (var journal in _journals)
            journal.File.Dispose();
    }

    private StoredJournal Read(LogDirectoryState directory, string path)
    {
        var file = services.Disk.Open(path, DiskFileMode.OpenExisting);
        try
        {
            var (entries, buffer, length) = (new List<JournalEntry>(), new byte[JournalFrame.MaxBytes], file.Length);
            // An invalid frame may be damaged instead of torn, so the search continues after it. Frames of earlier passes repeat what the segments have.
            for (var position = 0L; position < length; )
                position = JournalFrame.Read(file, position, buffer, entries) ?? position + JournalFrame.BlockBytes;
            return new(directory, file, entries.ToLookup(static entry => entry.Address.Token));
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private StoredJournal JournalOf(string directory, long token) =>
        _journals.Find(journal => Path.GetFileName(journal.File.Path) == Journal.FileNameFor(token))
        ?? throw new InvalidDataException(
            $"The log in {directory} was not closed, and its latest records may be only in the file {Journal.FileNameFor(token)}, which no log dir has. "
                + "Copy that file from the log's previous log dir to this one, and restart the broker. "
                + $"To load the log without those records instead, delete {JournalMarker.PathOf(directory, token)} and restart."
        );

    private void RestoreSegment(IDiskFile journal, string path, IEnumerable<JournalEntry> entries, long durableOffset)
    {
        if (!services.Disk.FileExists(path))
            return;
        using var segment = services.Disk.Open(path, DiskFileMode.OpenExisting);
        var (length, buffer) = (segment.Length, Array.Empty<byte>());
        foreach (var entry in entries.OrderBy(static entry => entry.Address.Position))
        {
            if (buffer.Length < entry.Length)
                buffer = new byte[entry.Length];
            var records = buffer.AsSpan(0, entry.Length);
            journal.Read(records, entry.JournalPosition);
            // If the missing bytes were never durable, this entry was not acknowledged either. Otherwise, recovery finds the hole and treats it as corruption.
            if (entry.Address.Position > length && new BatchHeader(records).BaseOffset > durableOffset)
                break;
            segment.Write(records, entry.Address.Position);
            length = Math.Max(length, entry.Address.Position + (long)entry.Length);
        }

        segment.Flush();
    }

    private sealed record StoredJournal(LogDirectoryState Directory, IDiskFile File, ILookup<long, JournalEntry> Entries)
    {
        public int ReplayedLogs;
    }
}
