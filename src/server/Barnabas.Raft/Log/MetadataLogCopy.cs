using Barnabas.Storage;

namespace Barnabas.Raft.Log;

/// <summary>Copies a metadata log and its snapshots to a stray directory next to it, which nodes ignore.</summary>
internal static class MetadataLogCopy
{
    private const int CopyBytes = 1024 * 1024;

    /// <param name="disk">The file system.</param>
    /// <param name="logDirectory">The log, which must not be appended to during the copy.</param>
    /// <param name="unique">The 32 hexadecimal digits in the copy's name.</param>
    /// <returns>The path of the copy.</returns>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    internal static string Create(IDisk disk, string logDirectory, string unique)
    {
        var target = Path.Combine(Path.GetDirectoryName(logDirectory)!, LogFileNames.StrayDirectory(new(LogFileNames.ClusterMetadataTopic, 0), unique));
        // Other threads rename and delete the temporary files.
        var files = disk.List(logDirectory)
            .Where(entry => !entry.IsDirectory && Path.GetExtension(entry.Name) is not (".part" or ".tmp" or ".deleted"))
            .ToList();
        disk.CreateDurableDirectory(target);
        try
        {
            var buffer = new byte[CopyBytes];
            foreach (var file in files)
            {
                using var from = disk.Open(Path.Combine(logDirectory, file.Name), DiskFileMode.OpenExisting);
                using var to = disk.Open(Path.Combine(target, file.Name), DiskFileMode.CreateOrTruncate);
                for (var position = 0L; from.Read(buffer, position) is > 0 and var read; position += read)
                    to.Write(buffer.AsSpan(0, read), position);
                to.Flush();
            }
            disk.FlushDirectory(target);
            return target;
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            disk.DeleteDirectory(target);
            throw;
        }
    }
}
