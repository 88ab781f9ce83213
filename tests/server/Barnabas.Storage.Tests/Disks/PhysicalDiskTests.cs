using System.Diagnostics;
using Barnabas.Storage.Disks;

namespace Barnabas.Storage.Tests.Disks;

/// <summary>Runs the contract tests and locking tests on the local file system.</summary>
public sealed class PhysicalDiskTests : DiskContract, IDisposable
{
    // Takes the same lock as Java's FileChannel.tryLock and holds it until standard input closes.
    private const string LockByFcntl = """
        import fcntl, sys
        file = open(sys.argv[1], 'w')
        try:
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            print('locked', flush=True)
        except OSError:
            print('refused', flush=True)
        sys.stdin.read()
        """;

    internal override IDisk Disk { get; } = new PhysicalDisk();

    // The temporary directory can be in memory, which has no page cache to bypass and nothing to flush.
    internal override string Root { get; } = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, $"disk-{Guid.NewGuid():N}")).FullName;

    private string LockFile => Path.Combine(Root, ".lock");

    public void Dispose() => Directory.Delete(Root, recursive: true);

    [Fact]
    public void Other_users_cannot_read_a_journal_in_a_directory_that_is_open_to_them()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("Windows has no file modes.");
            return;
        }

        var path = Path.Combine(Root, "journal");
        Disk.Open(path, DiskFileMode.CreateUncached).Dispose();

        Assert.Equal(UnixFileMode.None, File.GetUnixFileMode(path) & (UnixFileMode.OtherRead | UnixFileMode.OtherWrite));
    }

    [Fact]
    public async Task List_omits_files_that_are_renamed_or_deleted_meanwhile()
    {
        File.WriteAllText(Path.Combine(Root, "stable"), "x");
        var changes = Task.Run(
            () =>
            {
                for (var i = 0; i < 2000; i++)
                {
                    var path = Path.Combine(Root, $"{i}");
                    File.WriteAllText(path, "x");
                    Disk.Rename(path, path + ".deleted");
                    Disk.DeleteFile(Path.Combine(Root, $"{i - 20}.deleted"));
                }
            },
            TestContext.Current.CancellationToken
        );
        while (!changes.IsCompleted)
            Assert.Equal(1, Assert.Single(Disk.List(Root), static entry => entry.Name == "stable").Length);
        await changes;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ReadUncached_returns_any_range_and_leaves_the_page_cache_unchanged(bool isDirect)
    {
        if (!OperatingSystem.IsLinux())
        {
            Assert.Skip("Only Linux bypasses the page cache.");
            return;
        }

        // A hole is not cached until it is read.
        var (path, page) = (Path.Combine(Root, "segment"), Environment.SystemPageSize);
        var content = new byte[(1024 * page) + 100];
        new Random(1).NextBytes(content.AsSpan(0, 2 * page));
        using var handle = File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite);
        RandomAccess.Write(handle, content.AsSpan(0, 2 * page), 0);
        RandomAccess.SetLength(handle, content.Length);
        RandomAccess.FlushToDisk(handle);
        var before = UncachedReads.ResidencyOf(handle, 0, 1025);

        foreach (var (position, length) in new[] { (0, content.Length + 7), (13, 5000), (content.Length - 10, 100), (content.Length + page, 10) })
        {
            var buffer = new byte[length];
            var read = isDirect ? Disk.ReadUncached(path, buffer, position) : UncachedReads.ReadAndEvict(handle, buffer, position);
            Assert.True(content.Skip(position).Take(length).SequenceEqual(buffer[..read]), $"The {length} bytes at {position} differ.");
        }

        var after = UncachedReads.ResidencyOf(handle, 0, 1025);
        Assert.Equal(before[..2], after[..2]);
        // The kernel can briefly keep a page that it was asked to evict.
        Assert.InRange(after.Count(static residency => (residency & 1) != 0), 0, isDirect ? 2 : 64);
    }

    [Fact]
    public async Task TryLock_fails_if_another_process_holds_a_Java_style_lock()
    {
        using var other = await OtherProgramAsync("locked");
        Assert.Null(Disk.TryLock(LockFile));
        other.StandardInput.Close();
        await other.WaitForExitAsync(TestContext.Current.CancellationToken);
        using var free = Disk.TryLock(LockFile);
        Assert.NotNull(free);
    }

    [Fact]
    public async Task TryLock_prevents_another_process_from_taking_a_Java_style_lock()
    {
        using var held = Disk.TryLock(LockFile);
        // This opens and closes the file, which would release a per-process lock but not an open file description lock.
        Assert.Null(Disk.TryLock(LockFile));
        using var other = await OtherProgramAsync("refused");
        other.StandardInput.Close();
        await other.WaitForExitAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public void FlushDirectory_succeeds_if_the_file_system_does_not_support_directory_fsync()
    {
        Assert.SkipUnless(Directory.Exists("/proc/self"), "requires /proc, a file system without directory fsync");
        Disk.FlushDirectory("/proc/self");
        Assert.Throws<IOException>(() => Disk.FlushDirectory(Path.Combine(Root, "missing")));
    }

    private async Task<Process> OtherProgramAsync(string expected)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/python3"), "requires python3 to take an fcntl lock");
        var start = new ProcessStartInfo("/usr/bin/python3") { RedirectStandardInput = true, RedirectStandardOutput = true };
        foreach (var argument in (string[])["-c", LockByFcntl, LockFile])
            start.ArgumentList.Add(argument);
        var program = Process.Start(start)!;
        Assert.Equal(expected, await program.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
        return program;
    }
}
