using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Storage.Segments;
using Barnabas.Testing;
using Barnabas.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Data;

/// <summary>The I/O timeout of operations that are not a single read or write.</summary>
public sealed class IoTimeoutTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-timeout-").FullName;
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly ObservedDisk _observed = new(new PhysicalDisk());
    private readonly LogDirectoryState _directory;

    public IoTimeoutTests() => _directory = new(_folder, NullLogger.Instance);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(4, false)]
    [InlineData(10, true)]
    public void Deleting_a_partition_times_out_only_if_one_file_exceeds_the_timeout(int ticksPerFile, bool timesOut)
    {
        var partition = Directory.CreateDirectory(Path.Combine(_folder, "t-0")).FullName;
        for (var i = 0; i < 10; i++)
            File.WriteAllText(Path.Combine(partition, $"{i}.log"), "");
        using var disk = new MonitoredDisk(_observed, Timeout, _time);
        disk.Watch([_directory]);
        _observed.Before = (_, _) => Advance(ticksPerFile);

        var error = Record.Exception(() => disk.DeleteDirectory(partition));

        Assert.Equal((timesOut, timesOut, timesOut), (error is IOException, _directory.IsOffline, Directory.Exists(partition)));
    }

    [Fact]
    public async Task Sending_from_a_file_times_out()
    {
        using var disk = new MonitoredDisk(new PhysicalDisk(), Timeout, _time);
        disk.Watch([_directory]);
        using var file = disk.Open(Path.Combine(_folder, "0.log"), DiskFileMode.OpenOrCreate);
        using var range = new SegmentMemory(file, file.Handle!, 0, 0) { Gate = new IoGate(1, _directory) };
        (await range.BeginReadAsync(TestContext.Current.CancellationToken))!.Dispose();
        Advance(10);
        Assert.False(_directory.IsOffline);

        var sending = await range.BeginReadAsync(TestContext.Current.CancellationToken);
        Advance(10);

        Assert.True(_directory.IsOffline);
        Assert.Throws<IOException>(sending!.Dispose);
    }

    private void Advance(int ticks)
    {
        for (var i = 0; i < ticks; i++)
            _time.Advance(Timeout / 8);
    }
}
