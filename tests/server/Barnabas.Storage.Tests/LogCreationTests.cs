using Barnabas.Protocol;
using Barnabas.Storage.Disks;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Storage.Tests;

/// <summary>Tests bulk log creation.</summary>
public sealed class LogCreationTests : IDisposable
{
    private readonly StorageFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void An_idle_log_keeps_only_one_file_open()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Open files are counted in /proc.");
        var root = Directory.CreateTempSubdirectory("barnabas-").FullName;
        var services = StorageFixture.ServicesOn(new PhysicalDisk(), TimeProvider.System, StorageFixture.SmallDecompression());
        var directory = new LogDirectoryState(root, NullLogger.Instance);
        var logs = Enumerable
            .Range(0, 20)
            .Select(i =>
                UnifiedLog.Open(
                    services,
                    directory,
                    Path.Combine(root, $"t-{i}"),
                    new TopicPartition("t", i),
                    StorageFixture.TopicId,
                    StorageFixture.Small,
                    new LogOpenOptions()
                )
            )
            .ToList();
        try
        {
            // LinkTarget is null for a descriptor that another test has closed meanwhile.
            var targets = Directory.EnumerateFiles("/proc/self/fd").Select(static file => new FileInfo(file).LinkTarget);
            Assert.InRange(targets.Count(target => target?.StartsWith(root, StringComparison.Ordinal) == true), 1, logs.Count);
        }
        finally
        {
            logs.ForEach(log => log.Dispose());
            Directory.Delete(root, recursive: true);
        }
    }

    [Fact]
    public void CreateLogs_balances_directories_and_leaves_existing_logs_unchanged()
    {
        _fixture.Disk.CreateDirectory("/other");
        using var manager = _fixture.NewManager(null, StorageFixture.LogDir, "/other");
        manager.Startup();
        var first = manager.GetOrCreateLog(Partition(0), StorageFixture.TopicId, StorageFixture.Small);
        manager.CreateLogs(Enumerable.Range(0, 10).Select(New));
        Assert.Equal(10, manager.Logs.Count());
        Assert.Same(first, manager.GetLog(Partition(0)));
        Assert.All(manager.Logs.GroupBy(manager.DirectoryOf), directory => Assert.Equal(5, directory.Count()));
        Assert.All(manager.Logs, log => Assert.Equal(StorageFixture.TopicId, log.TopicId));
    }

    [Fact]
    public void Placement_counts_future_logs_and_no_longer_counts_deleted_logs()
    {
        _fixture.Disk.CreateDirectory("/other");
        using var manager = _fixture.NewManager(null, StorageFixture.LogDir, "/other");
        manager.Startup();
        var (first, second) = (manager.Directories[0], manager.Directories[1]);
        Assert.Same(first, Create(0));
        manager.GetOrCreateFutureLog(Partition(0), second);
        Assert.Equal([first, second, first, second], [Create(1), Create(2), Create(3), Create(4)]);

        manager.AsyncDelete(Partition(2));
        manager.AsyncDelete(Partition(4));

        Assert.Equal([second, second, first], [Create(5), Create(6), Create(7)]);

        LogDirectory Create(int index) => manager.DirectoryOf(manager.GetOrCreateLog(Partition(index), StorageFixture.TopicId, StorageFixture.Small));
    }

    [Fact]
    public void CreateLogs_continues_if_one_log_cannot_be_created()
    {
        _fixture.Disk.CreateDirectory("/other");
        using var manager = _fixture.NewManager(null, StorageFixture.LogDir, "/other");
        manager.Startup();
        _fixture.Disk.FailsAt = static path => path.StartsWith("/data/many-2", StringComparison.Ordinal);
        manager.CreateLogs([New(2), New(1)]);
        _fixture.Disk.FailsAt = null;
        Assert.Equal(Partition(1), Assert.Single(manager.Logs).TopicPartition);
        Assert.True(manager.Directories[0].State.IsOffline);
    }

    private static NewLog New(int index) => new(Partition(index), StorageFixture.TopicId, StorageFixture.Small, null);

    private static TopicPartition Partition(int index) => new("many", index);
}
