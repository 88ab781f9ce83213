using Barnabas.Storage.Disks;
using Barnabas.Storage.Simulation;
using Barnabas.Storage.Tests.Maintenance;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Disks;

/// <summary>Runs the contract tests under Windows' rules, and tests the rules themselves.</summary>
public sealed class WindowsRulesTests : DiskContract
{
    public WindowsRulesTests() => Disk.CreateDirectory(Root);

    internal override IDisk Disk { get; } = new SimulatedDisk(new Random(1), TimeProvider.System) { WindowsRules = new WindowsFileRules() };

    internal override string Root => "/data";

    [Fact]
    public void An_open_file_holds_its_name_and_its_directory_even_after_deletion()
    {
        using (var file = Disk.Open("/data/a", DiskFileMode.OpenOrCreate))
        {
            file.SetLength(0);
            Assert.Throws<IOException>(() => Disk.WriteAtomically("/data/a", "new"));
            Assert.Throws<IOException>(() => Disk.Rename("/data", "/moved"));
            Disk.DeleteFile("/data/a");
            Assert.Throws<IOException>(() => Disk.Open("/data/a", DiskFileMode.OpenOrCreate));
            Assert.Throws<IOException>(() => Disk.DeleteDirectory("/data"));
        }

        Disk.WriteAtomically("/data/a", "new");
        Disk.Rename("/data", "/moved");
    }

    [Fact]
    public void A_read_in_flight_cannot_reopen_a_file_while_its_directory_is_renamed()
    {
        using var fixture = new MaintenanceFixture();
        fixture.AppendSegment(fixture.Create(), ("a", "1"));
        var segment = fixture.Log.Segments[0];
        Exception? failure = null;
        fixture.Disk.Before = (operation, path) =>
        {
            if (operation == nameof(IDisk.Rename) && path.EndsWith(LogFileNames.DeleteDirSuffix, StringComparison.Ordinal))
                failure = Xunit.Record.Exception(segment.LogFile);
        };
        Assert.True(fixture.Manager.AsyncDelete(StorageFixture.Partition));
        Assert.IsType<ObjectDisposedException>(failure);
        fixture.AssertHealthy();
    }

    [Fact]
    public void Only_sharing_violations_are_retried_and_only_for_a_limited_time()
    {
        var waitedMs = 0;
        SharingViolations.Retry(() => FailUntil(500), ms => waitedMs += ms);
        Assert.InRange(waitedMs, 500, 600);
        Assert.Throws<UnauthorizedAccessException>(() => SharingViolations.Retry(() => FailUntil(60_000), ms => waitedMs += ms));
        Assert.Throws<FileNotFoundException>(() => SharingViolations.Retry(() => throw new FileNotFoundException(), _ => Assert.Fail("retried")));

        void FailUntil(int ms)
        {
            if (waitedMs < ms)
                throw new UnauthorizedAccessException();
        }
    }
}
