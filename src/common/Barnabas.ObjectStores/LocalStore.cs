using System.Runtime.InteropServices;

namespace Barnabas.ObjectStores;

/// <summary>A directory of the worker's file system. Calls block, which plugin threads allow.</summary>
internal sealed partial class LocalStore(string root) : IFileStore
{
    private const int NoSuchFile = 2;
    private const int AlreadyExists = 17;
    private const int NotSupportedByFileSystem = 22;

    public Task<IReadOnlyList<StoreEntry>> ListAsync(string directory, CancellationToken cancellationToken) =>
        Run<IReadOnlyList<StoreEntry>>(
            () =>
            {
                try
                {
                    return
                    [
                        .. new DirectoryInfo(Resolve(directory)).EnumerateFileSystemInfos().Select(item => new StoreEntry(item.Name, item is DirectoryInfo)),
                    ];
                }
                catch (DirectoryNotFoundException)
                {
                    return [];
                }
            },
            cancellationToken
        );

    public Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken) =>
        Run(
            () =>
            {
                try
                {
                    if (new FileInfo(Resolve(path)).Length > IFileStore.MaxReadBytes)
                        throw new IOException($"{Resolve(path)} is too large to read");
                    return File.ReadAllBytes(Resolve(path));
                }
                catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
                {
                    return null;
                }
            },
            cancellationToken
        );

    public Task<byte[]?> ReadRangeAsync(string path, long offset, int count, CancellationToken cancellationToken) =>
        Run<byte[]?>(
            () =>
            {
                try
                {
                    using var file = new FileStream(Resolve(path), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
                    var content = new byte[count];
                    file.Position = offset;
                    file.ReadExactly(content);
                    return content;
                }
                catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
                {
                    return null;
                }
            },
            cancellationToken
        );

    public Task<long?> SizeAsync(string path, CancellationToken cancellationToken) =>
        Run<long?>(
            () =>
                new FileInfo(Resolve(path)) is { Exists: true } file ? file.Length
                : Directory.Exists(Resolve(path)) ? long.MaxValue
                : null,
            cancellationToken
        );

    public Task WriteAsync(string path, Stream content, CancellationToken cancellationToken) =>
        Run(
            () =>
            {
                Write(Resolve(path), content);
                FlushParent(Resolve(path));
            },
            cancellationToken
        );

    public Task<bool> TryCreateAsync(string path, byte[] content, CancellationToken cancellationToken) =>
        Run(
            () =>
            {
                var target = Resolve(path);
                var temporary = $"{target}.{StorePaths.UniqueName()}";
                bool isCreated;
                try
                {
                    Write(temporary, new MemoryStream(content));
                    isCreated = TryLink(temporary, target);
                }
                finally
                {
                    if (File.Exists(temporary))
                        File.Delete(temporary);
                }

                FlushParent(target);
                return isCreated;
            },
            cancellationToken
        );

    public Task MoveAsync(string source, string target, CancellationToken cancellationToken) =>
        Run(
            () =>
            {
                var (from, to) = (Resolve(source), Resolve(target));
                CreateParent(to);
                try
                {
                    File.Move(from, to, overwrite: true);
                }
                catch (FileNotFoundException) when (!File.Exists(from))
                {
                    // An earlier attempt moved the file, but may have failed before it flushed the directory.
                }

                FlushParent(to);
            },
            cancellationToken
        );

    public Task<bool> TryMoveAsync(string source, string target, string reservation, CancellationToken cancellationToken) =>
        Run(
            () =>
            {
                var (from, to) = (Resolve(source), Resolve(target));
                CreateParent(to);
                var isLinked = TryLink(from, to);

                // Also covers the link of an earlier attempt, whose source the caller then deletes.
                FlushParent(to);
                if (isLinked)
                    File.Delete(from);
                return isLinked || !File.Exists(from);
            },
            cancellationToken
        );

    public Task DeleteAsync(string path, CancellationToken cancellationToken) =>
        Run(
            () =>
            {
                try
                {
                    File.Delete(Resolve(path));
                }
                catch (DirectoryNotFoundException)
                {
                    // A write can fail before it has created the directory.
                }
            },
            cancellationToken
        );

    public void Dispose() { }

    private static Task<bool> Run(Action action, CancellationToken cancellationToken) =>
        Run(
            () =>
            {
                action();
                return true;
            },
            cancellationToken
        );

    private static Task<T> Run<T>(Func<T> action, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellationToken);
        try
        {
            return Task.FromResult(action());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return Task.FromException<T>(new IOException(error.Message, error));
        }
    }

    private static void Write(string path, Stream content)
    {
        CreateParent(path);
        using var file = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.Read, bufferSize: 0);
        content.CopyTo(file);
        file.Flush(flushToDisk: true);
    }

    private static void CreateParent(string path)
    {
        var parent = Path.GetDirectoryName(path)!;
        if (Directory.Exists(parent))
            return;
        CreateParent(parent);
        Directory.CreateDirectory(parent);
        FlushParent(parent);
    }

    // On Unix, File.Move checks for the target and then renames, so two writers could both succeed.
    private static bool TryLink(string source, string target)
    {
        if (OperatingSystem.IsWindows())
        {
            try
            {
                File.Move(source, target);
                return true;
            }
            catch (IOException) when (File.Exists(target))
            {
                return false;
            }
        }

        if (Link(source, target) == 0)
            return true;
        return Marshal.GetLastPInvokeError() is AlreadyExists or NoSuchFile ? false : throw LastError("create a hard link at", target);
    }

    private static void FlushParent(string path)
    {
        if (OperatingSystem.IsWindows())
            return;
        var directory = Path.GetDirectoryName(path)!;
        var descriptor = Open(directory, flags: 0);
        if (descriptor < 0)
            throw LastError("open", directory);
        var error = FSync(descriptor) != 0 && Marshal.GetLastPInvokeError() != NotSupportedByFileSystem ? LastError("flush", directory) : null;
        _ = Close(descriptor);
        if (error is not null)
            throw error;
    }

    private static IOException LastError(string action, string path) => new($"Cannot {action} {path}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Link(string source, string target);

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(int descriptor);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);

    private string Resolve(string path) => Path.Join(root, path);
}
