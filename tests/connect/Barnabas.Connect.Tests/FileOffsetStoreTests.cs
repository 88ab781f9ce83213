using Barnabas.Connect.Stores;

namespace Barnabas.Connect.Tests;

public sealed class FileOffsetStoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-offsets-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Workers_that_share_a_file_keep_each_others_offsets()
    {
        var (first, second) = (await StartAsync("offsets"), await StartAsync("offsets"));
        await SetAsync(first, 1);
        await SetAsync(second, 2);
        Assert.Equal([1, 2], await KeysAsync(await StartAsync("offsets")));
        Assert.Equal([1, 2], await KeysAsync(first));
    }

    [Fact]
    public async Task A_relative_symlink_in_a_symlinked_directory_is_resolved_against_the_real_directory()
    {
        if (OperatingSystem.IsWindows())
            return;
        Directory.CreateDirectory(Path.Combine(_directory, "real", "sub"));
        Directory.CreateSymbolicLink(Path.Combine(_directory, "deep"), "real/sub");
        System.IO.File.CreateSymbolicLink(Path.Combine(_directory, "real", "sub", "up"), "../offsets");
        await SetAsync(await StartAsync("deep/up"), 1);
        Assert.Equal([1], await KeysAsync(await StartAsync("real/offsets")));
    }

    [Fact]
    public async Task A_write_waits_for_the_lock_of_another_worker()
    {
        var store = await StartAsync("offsets");
        Task writing;
        await using (new FileStream(Path.Combine(_directory, "offsets.lock"), FileMode.Create, FileAccess.Write, FileShare.None))
        {
            writing = SetAsync(store, 1);
            Assert.Empty(await KeysAsync(await StartAsync("offsets")));
        }

        await writing;
        Assert.Equal([1], await KeysAsync(await StartAsync("offsets")));
    }

    [Fact]
    public async Task A_symbolic_link_and_the_mode_of_its_target_are_kept()
    {
        if (OperatingSystem.IsWindows())
            return;
        var target = Path.Combine(_directory, "target");
        await System.IO.File.WriteAllBytesAsync(target, []);
        System.IO.File.SetUnixFileMode(target, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        System.IO.File.CreateSymbolicLink(Path.Combine(_directory, "link"), "target");
        await SetAsync(await StartAsync("link"), 1);
        Assert.Equal([1], await KeysAsync(await StartAsync("target")));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, System.IO.File.GetUnixFileMode(target));
    }

    [Fact]
    public async Task An_offset_that_was_not_saved_is_not_returned()
    {
        var store = await StartAsync("missing/offsets");
        await Assert.ThrowsAsync<DirectoryNotFoundException>(() => SetAsync(store, 1));
        Assert.Empty(await KeysAsync(store));
    }

    private static Task SetAsync(FileOffsetStore store, byte key) => store.SetAsync([new([key], [0])], CancellationToken.None);

    private static async Task<List<int>> KeysAsync(FileOffsetStore store) =>
        [.. (await store.GetAllAsync(CancellationToken.None)).Select(offset => (int)offset.Key[0]).Order()];

    private async Task<FileOffsetStore> StartAsync(string name)
    {
        var store = new FileOffsetStore(Path.Combine(_directory, name));
        await store.StartAsync(CancellationToken.None);
        return store;
    }
}
