using Barnabas.Storage;

namespace Barnabas.Testing.Tests.Tiered;

/// <summary>A copy of a simulated directory and everything below it.</summary>
internal sealed class DirectoryBackup
{
    private readonly string _root;
    private readonly List<string> _directories = [];
    private readonly List<(string Path, byte[] Content)> _files = [];

    internal DirectoryBackup(IDisk disk, string root) => Copy(disk, _root = root);

    internal static void Delete(IDisk disk, string directory)
    {
        disk.DeleteDirectory(directory);
        disk.FlushDirectory(Path.GetDirectoryName(directory)!);
    }

    /// <summary>Durably replaces the content of the directory.</summary>
    internal void Restore(IDisk disk)
    {
        foreach (var entry in disk.DirectoryExists(_root) ? disk.List(_root) : [])
        {
            if (entry.IsDirectory)
                disk.DeleteDirectory($"{_root}/{entry.Name}");
            else
                disk.DeleteFile($"{_root}/{entry.Name}");
        }
        _directories.ForEach(disk.CreateDurableDirectory);
        _files.ForEach(file => disk.WriteAtomically(file.Path, file.Content));
        disk.FlushDirectory(_root);
    }

    private void Copy(IDisk disk, string directory)
    {
        _directories.Add(directory);
        foreach (var entry in disk.List(directory))
        {
            var path = $"{directory}/{entry.Name}";
            if (entry.IsDirectory)
                Copy(disk, path);
            else
                _files.Add((path, disk.ReadAllBytes(path)));
        }
    }
}
