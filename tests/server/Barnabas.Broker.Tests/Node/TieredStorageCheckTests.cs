using System.Text;
using Barnabas.Broker.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Disks;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Node;

public sealed class TieredStorageCheckTests
{
    private const string Folder = "/data/orders-0";
    private const string Cache = "/data/remote-log-index-cache";

    private readonly MemoryDisk _disk = new(TimeProvider.System);

    [Theory]
    [InlineData(0, false)]
    [InlineData(40, true)]
    public async Task Startup_fails_without_modifying_files_if_a_log_start_offset_is_below_the_first_local_segment(long startOffset, bool hasCache)
    {
        await PrepareAsync(startOffset, hasCache, isClean: true, isTieredTopic: false);
        var before = Snapshot("/data");

        var error = await Assert.ThrowsAsync<ConfigException>(StartAsync);

        Assert.Contains("tiered storage (orders-0)", error.Message, StringComparison.Ordinal);
        Assert.Equal(before, Snapshot("/data"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(40L)]
    public async Task Startup_rejects_a_tiered_log_after_an_unclean_Kafka_shutdown(long? startOffset)
    {
        await PrepareAsync(startOffset, hasCache: true, isClean: false, isTieredTopic: true);
        var before = Snapshot(Folder);

        await Assert.ThrowsAsync<ConfigException>(StartAsync);

        Assert.Equal(before, Snapshot(Folder));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task An_outdated_checkpoint_of_a_local_log_does_not_stop_the_start(bool hasCache, bool isTieredTopic)
    {
        await PrepareAsync(startOffset: 40, hasCache, isClean: false, isTieredTopic);

        await using var broker = await StartAsync();

        Assert.Equal(100, broker.ReadMetrics().Single(sample => sample.Name == "kafka_log_log_logstartoffset").Value);
    }

    [Fact]
    public async Task A_topic_with_remote_storage_enabled_opens_if_its_data_is_local()
    {
        _disk.CreateDirectory(Cache);
        await using var broker = await StartAsync();
        await CreateTopicAsync(broker, isTiered: true);

        await broker.RestartAsync();

        Assert.Single(broker.ReadMetrics(), sample => sample.Name == "kafka_log_log_logendoffset");
    }

    // Leaves a log whose first local segment has offset 100 and whose first leader epoch starts at offset 40.
    private async Task PrepareAsync(long? startOffset, bool hasCache, bool isClean, bool isTieredTopic)
    {
        await using (var broker = await StartAsync())
            await CreateTopicAsync(broker, isTieredTopic);
        foreach (var file in _disk.List(Folder).Where(file => file.Name.StartsWith('0')))
            _disk.Rename($"{Folder}/{file.Name}", $"{Folder}/{LogFileNames.ForOffset(100, Path.GetExtension(file.Name))}");
        using (var epochs = _disk.Open($"{Folder}/leader-epoch-checkpoint", DiskFileMode.CreateOrTruncate))
            epochs.Write(Encoding.ASCII.GetBytes("0\n1\n0 40\n"), 0);
        if (startOffset is { } offset)
            new OffsetCheckpointFile(_disk, "/data/log-start-offset-checkpoint").Write(new Dictionary<TopicPartition, long> { [new("orders", 0)] = offset });
        if (hasCache)
            _disk.CreateDirectory(Cache);
        if (!isClean)
            new CleanShutdownFile(_disk, "/data").Delete();
    }

    private static async Task CreateTopicAsync(TestBroker broker, bool isTiered)
    {
        await using var raw = await RawClient.ConnectAsync(broker);
        var request = new CreateTopicsRequest { TimeoutMs = 30_000 };
        request.Topics.Add(
            new()
            {
                Name = "orders",
                NumPartitions = 1,
                ReplicationFactor = 1,
            }
        );
        request.Topics[0].Configs.Add(new() { Name = "remote.storage.enable", Value = isTiered ? "true" : "false" });
        Assert.Equal(ErrorCode.None, (await raw.CallAsync(request, 7)).Topics[0].ErrorCode);
    }

    private Task<TestBroker> StartAsync() =>
        TestBroker.StartAsync(
            TestBrokerOptions.Default with
            {
                InMemory = true,
                Disk = _disk,
                LogDirectory = "/data",
                Properties = new Dictionary<string, string> { ["remote.log.storage.system.enable"] = "true" },
            }
        );

    private List<string> Snapshot(string directory) =>
        [
            .. _disk
                .List(directory)
                .SelectMany(entry =>
                    entry.IsDirectory
                        ? Snapshot($"{directory}/{entry.Name}")
                        : [$"{directory}/{entry.Name} {Convert.ToBase64String(_disk.ReadAllBytes($"{directory}/{entry.Name}"))}"]
                ),
        ];
}
