using System.Numerics;
using Barnabas.Cli.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Server.Installing;
using Barnabas.Tests.Support;

namespace Barnabas.Cli.Tests.Server;

/// <summary>A node that formats automatically finds its data directory empty after an earlier start.</summary>
public sealed class EmptyDirectoryTests : IDisposable
{
    private const string ClusterId = "q1Sh-9_ISia_zwGINzRvyQ";

    private readonly string _root = Directory.CreateTempSubdirectory("barnabas-empty-").FullName;

    private string Disk => Path.Combine(_root, "disk");

    private string Data => Path.Combine(Disk, "data");

    private string Records => Path.Combine(_root, "records");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task An_unmounted_disk_is_not_formatted_and_each_remedy_works()
    {
        var file = Path.Combine(_root, "server.properties");
        await File.WriteAllTextAsync(file, Properties(Data));
        var original = await ServeAsync(file);
        Directory.Move(Disk, Disk + "-unmounted");
        Directory.CreateDirectory(Disk);

        var refused = await VerbRun.RunAsync("kafka-server-start", file);

        var record = Assert.Single(Directory.GetFiles(Records, ".log-dirs*"));
        Assert.Equal(1, refused.Status);
        Assert.Contains($"held the data of cluster {original}", refused.Error, StringComparison.Ordinal);
        Assert.Contains($"run: {RemovalOf(record)}", refused.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(Data, "meta.properties")));

        File.Delete(record);
        var created = await ServeAsync(file);
        Assert.NotEqual(original, created);

        Directory.Delete(Disk, recursive: true);
        Assert.Equal(0, (await VerbRun.RunAsync("kafka-storage", "format", "-t", ClusterId, "-c", file)).Status);
        Assert.Equal(ClusterId, await ServeAsync(file));

        Directory.Delete(Disk, recursive: true);
        Directory.Move(Disk + "-unmounted", Disk);
        Assert.Equal(original, await ServeAsync(file));
    }

    [Fact]
    public async Task A_broker_with_a_replaced_disk_rejoins_its_cluster()
    {
        var quorum = $"localhost:{FreePorts.Next()}";
        var (controller, broker) = (Path.Combine(_root, "controller.properties"), Path.Combine(_root, "broker.properties"));
        var voters = $"controller.quorum.voters=1@{quorum}\ncontroller.quorum.fetch.timeout.ms=500";
        await File.WriteAllTextAsync(
            controller,
            $"{Properties(Path.Combine(_root, "metadata"))}\n{voters}\nprocess.roles=controller\nlisteners=CONTROLLER://{quorum}"
        );
        await File.WriteAllTextAsync(broker, $"{Properties(Data)}\n{voters}\nprocess.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://localhost:0");
        WriteRecordOfPreviousRelease();
        await File.AppendAllTextAsync(controller, $"\nbarnabas.cluster.id={ClusterId}");
        using var stop = new CancellationTokenSource();
        Task[] nodes =
        [
            VerbRun.RunUntilAsync(["kafka-server-start", controller], stop.Token),
            VerbRun.RunUntilAsync(["kafka-server-start", broker], stop.Token),
        ];

        await Wait.UntilAsync(() => nodes.Any(node => node.IsCompleted) || File.Exists(Path.Combine(Data, "meta.properties")));

        await stop.CancelAsync();
        await Task.WhenAll(nodes);
        Assert.Equal(ClusterId, NodeSettings.Find(Path.Combine(Data, "meta.properties"))?["cluster.id"]);
    }

    [Fact]
    public async Task A_mistyped_directory_is_not_formatted_but_another_node_or_moved_data_starts()
    {
        var (file, copy) = (Path.Combine(_root, "server.properties"), Path.Combine(_root, "copy.properties"));
        await File.WriteAllTextAsync(file, Properties(Data));
        var original = await ServeAsync(file);
        await File.WriteAllTextAsync(file, Properties(Data + "-typo"));

        var refused = await VerbRun.RunAsync("kafka-server-start", file);

        Assert.Equal(1, refused.Status);
        Assert.Contains($"this node has its data in {Data}.", refused.Error, StringComparison.Ordinal);
        Assert.Contains($"run: {RemovalOf(Assert.Single(Directory.GetFiles(Records)))}", refused.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Data + "-typo"));

        await File.WriteAllTextAsync(copy, Properties(Data + "-2"));
        Assert.NotEqual(original, await ServeAsync(copy));
        Assert.NotEqual(original, await ServeAsync(file, "--override", $"log.dirs={Data}-3"));
        Directory.Move(Data, Data + "-typo");
        Assert.Equal(original, await ServeAsync(file));
    }

    [Fact]
    public async Task A_record_of_the_previous_release_prevents_a_new_cluster()
    {
        WriteRecordOfPreviousRelease();

        var refused = await VerbRun.RunAsync("start", "--port", "0", "--data", Data, "--override", $"barnabas.membership.dir={Records}");

        Assert.Equal(1, refused.Status);
        Assert.Contains($"held the data of cluster {ClusterId}", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_starts_if_its_record_cannot_be_written()
    {
        var file = Path.Combine(_root, "server.properties");
        await File.WriteAllTextAsync(file, Properties(Data));
        await File.WriteAllTextAsync(Records, "");

        Assert.NotEmpty(await ServeAsync(file));
    }

    [Theory]
    [InlineData("log.dirs=/tmp/kafka-logs,/srv/kafka", "data in /tmp/kafka-logs, in a temporary directory")]
    [InlineData("log.dirs=/srv/kafka\nmetadata.log.dir=/var/tmp/a/metadata", "data in /var/tmp/a/metadata, in a temporary directory")]
    [InlineData("log.dirs=/tmp2/kafka\nlog.dir=/tmp/unused", null)]
    public void Data_in_a_temporary_directory_causes_a_warning(string lines, string? expected)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no /tmp");

        var warning = TemporaryDirectories.Describe(BrokerConfig.Create(PropertiesFile.Parse($"{Properties(Data)}\n{lines}")));

        if (expected is null)
            Assert.Null(warning);
        else
            Assert.Contains(expected, warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/tmp/logs/data", "/tmp/logs")]
    [InlineData("/tmp/volume", null)]
    [InlineData("/tmp/volume/data", null)]
    public void A_volume_that_is_mounted_in_a_temporary_directory_is_not_temporary(string path, string? expected)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no mount table");
        Assert.Equal(expected, TemporaryDirectories.FindTopLevel(path, ["/tmp"], ["tmpfs /tmp tmpfs rw 0 0", "/dev/sdb /tmp/volume xfs rw 0 0"]));
    }

    [Theory]
    [InlineData("/mnt/disk/data", "/opt/barnabas/logs", true)]
    [InlineData("/mnt/disk/data", "/var/log/barnabas", false)]
    [InlineData("/opt/barnabas/data", "/opt/barnabas/logs", false)]
    [InlineData("/home/a/state/data", "/opt/barnabas/logs", false)]
    [InlineData("/tmp/kafka-logs", "/opt/barnabas/logs", false)]
    public void The_state_directory_has_a_record_of_data_that_outlives_the_installation(string data, string logs, bool hasCopy)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The paths are those of Linux");
        var config = BrokerConfig.Create(PropertiesFile.Parse(Properties(data)));

        var directories = new StateDirectory("/home/a/state", "/tmp").FindRecordDirectories(config, logs, "/opt/barnabas");

        string[] expected = hasCopy ? [logs, "/home/a/state"] : [logs];
        Assert.Equal(expected, directories);
    }

    private string Properties(string directory) =>
        $"""
            process.roles=broker,controller
            node.id=1
            controller.quorum.voters=1@localhost:1
            listeners=PLAINTEXT://localhost:0,CONTROLLER://localhost:0
            controller.listener.names=CONTROLLER
            barnabas.format.empty.directories=true
            barnabas.disk.reserve.max.bytes=1048576
            barnabas.membership.dir={Records}
            log.dirs={directory}
            """.Replace('\\', '/');

    private static string RemovalOf(string path) => OperatingSystem.IsWindows() ? $"del {ShellText.Quote(path, true)}" : $"rm {ShellText.Quote(path)}";

    private void WriteRecordOfPreviousRelease()
    {
        var hash = Data.Aggregate(0u, (sum, letter) => BitOperations.Crc32C(sum, (ushort)letter));
        Directory.CreateDirectory(Records);
        File.WriteAllText(Path.Combine(Records, $".log-dirs-{hash:x8}"), $"cluster.id={ClusterId}\nlog.dirs={Data.Replace('\\', '/')}\n");
    }

    /// <summary>Runs the node until it serves, and returns its cluster.</summary>
    private static async Task<string> ServeAsync(string file, params string[] overrides)
    {
        var address = $"localhost:{FreePorts.Next()}";
        var text = await File.ReadAllTextAsync(file);
        await File.WriteAllTextAsync(file, $"{text}\nlisteners=PLAINTEXT://{address},CONTROLLER://localhost:0");
        using var stop = new CancellationTokenSource();
        var running = VerbRun.RunUntilAsync(["kafka-server-start", file, .. overrides], stop.Token);
        var cluster = await VerbRun.RunAsync("kafka-cluster", "cluster-id", "--bootstrap-server", address);
        await stop.CancelAsync();
        var run = await running;
        Assert.Equal((0, "", 0), (run.Status, run.Error, cluster.Status));
        return cluster.Out.Trim().Split(' ')[^1];
    }
}
