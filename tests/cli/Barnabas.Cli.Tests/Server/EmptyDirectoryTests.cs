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
        var original = await ServeAsync(file, previous: null);
        Directory.Move(Disk, Disk + "-unmounted");
        Directory.CreateDirectory(Disk);

        var refused = await VerbRun.RunAsync("kafka-server-start", file);

        var record = Assert.Single(Directory.GetFiles(Records, ".log-dirs*"));
        Assert.Equal(1, refused.Status);
        Assert.Contains($"held the data of cluster {original}", refused.Error, StringComparison.Ordinal);
        Assert.Contains($"delete {record} and restart", refused.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(Data, "meta.properties")));

        File.Delete(record);
        var created = await ServeAsync(file, previous: null);
        Assert.NotEqual(original, created);

        Directory.Delete(Disk, recursive: true);
        Assert.Equal(0, (await VerbRun.RunAsync("kafka-storage", "format", "-t", ClusterId, "-c", file)).Status);
        Assert.Equal(ClusterId, await ServeAsync(file, previous: created));

        Directory.Delete(Disk, recursive: true);
        Directory.Move(Disk + "-unmounted", Disk);
        Assert.Equal(original, await ServeAsync(file, previous: ClusterId));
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
        Record(Data).Save(ClusterId);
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
    public void A_local_node_starts_over_after_its_directory_is_deleted_but_not_on_an_empty_mount_point()
    {
        var record = Record(Data);
        Assert.Null(record.Save(ClusterId));
        Assert.NotNull(record.FindPreviousCluster(acceptsDeletion: true));
        Directory.CreateDirectory(Disk);
        Assert.NotNull(record.FindPreviousCluster(acceptsDeletion: true));

        File.WriteAllText(Path.Combine(Disk, "notes.txt"), "");

        Assert.Null(record.FindPreviousCluster(acceptsDeletion: true));
        Assert.NotNull(record.FindPreviousCluster(acceptsDeletion: false));
        Directory.CreateDirectory(Data);
        Assert.NotNull(record.FindPreviousCluster(acceptsDeletion: true));
    }

    [Theory]
    [InlineData("")]
    [InlineData("/barnabas")]
    public void A_node_starts_over_after_its_temporary_directory_is_cleared(string subdirectory)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no /tmp");
        var record = Record($"/tmp/{Path.GetFileName(_root)}-deleted{subdirectory}");
        Assert.Null(record.Save(ClusterId));

        Assert.Null(record.FindPreviousCluster(acceptsDeletion: false));
    }

    [Fact]
    public void Another_directory_is_a_first_start()
    {
        Assert.Null(Record(Data).Save(ClusterId));

        Assert.Null(Record(Data + "-2").FindPreviousCluster(acceptsDeletion: false));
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

    private DirectoryRecord Record(string directory) => DirectoryRecord.Of(BrokerConfig.Create(PropertiesFile.Parse(Properties(directory))), _root)!;

    /// <summary>Runs the node until it has recorded a cluster other than the previous one, and returns that cluster.</summary>
    private async Task<string> ServeAsync(string file, string? previous)
    {
        using var stop = new CancellationTokenSource();
        var running = VerbRun.RunUntilAsync(["kafka-server-start", file], stop.Token);
        await Wait.UntilAsync(() => running.IsCompleted || Recorded() != previous);
        await stop.CancelAsync();
        var run = await running;
        Assert.Equal((0, ""), (run.Status, run.Error));
        return Recorded()!;

        string? Recorded() => Record(Data).FindPreviousCluster(acceptsDeletion: false)?.ClusterId;
    }
}
