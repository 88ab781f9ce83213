using Barnabas.Server;

namespace Barnabas.Cli.Tests.Server;

public sealed class UnmountedDisksTests
{
    private static readonly string[] Configured =
    [
        "# /dev/sdd /commented ext4 defaults 0 2",
        "",
        "UUID=1 / ext4 defaults 0 1",
        "/swapfile none swap sw 0 0",
        "/dev/sdb\t/disk1/\txfs nofail 0 2",
        @"/dev/sdc /disk\0402 xfs defaults 0 2",
        "/dev/sde /disk3 xfs defaults 0 2",
    ];

    private static readonly string[] Mounted = ["/dev/sda / ext4 rw 0 0", "/dev/sde /disk3 xfs rw 0 0", "/dev/sdf /disk1/volume xfs rw 0 0"];

    [Theory]
    [InlineData("/disk1", "/disk1")]
    [InlineData("/disk1/kafka/", "/disk1")]
    [InlineData("/disk 2/kafka", "/disk 2")]
    [InlineData("/disk3/kafka", null)]
    [InlineData("/disk1/volume/kafka", null)]
    [InlineData("/disk10/kafka", null)]
    [InlineData("/commented", null)]
    public void FindMissingMount_reports_a_configured_file_system_that_is_not_mounted(string directory, string? expected)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no fstab");
        Assert.Equal(expected, UnmountedDisks.FindMissingMount(directory, Configured, Mounted));
    }
}
