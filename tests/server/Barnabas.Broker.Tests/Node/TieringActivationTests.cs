using Barnabas.Broker.Tests.Support;
using Barnabas.Broker.Tiering;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Node;

public sealed class TieringActivationTests
{
    private const string KafkaKeys =
        "remote.log.storage.system.enable=true rsm.config.dir=/remote "
        + "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage";
    private const string Aiven =
        "remote.log.storage.system.enable=true remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager";

    private readonly MemoryDisk _disk = new(TimeProvider.System);

    [Theory]
    [InlineData("")]
    [InlineData("barnabas.tiered.storage=rsm.config")]
    public async Task Kafkas_keys_start_tiering_on_a_node_that_Apache_Kafka_formatted(string setting)
    {
        await (await StartAsync("")).DisposeAsync();
        SetHeader("#\n#Thu Jan 01 00:00:00 UTC 2026\n");

        await using var broker = await StartAsync($"{KafkaKeys} {setting}");

        Assert.True(_disk.DirectoryExists("/remote"));
    }

    [Fact]
    public async Task An_unknown_storage_manager_is_reported_and_does_not_stop_the_start()
    {
        var loggers = new RecordingLogger();

        await using var broker = await StartAsync("remote.log.storage.system.enable=true remote.log.storage.manager.class.name=com.example.Store", loggers);

        Assert.Single(loggers.Lines, line => line.Text.Contains("class.name=com.example.Store is not supported", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("barnabas.tiered.storage=my-bucket", "my-bucket")]
    [InlineData("barnabas.tiered.storage=~/tier", "~/tier")]
    [InlineData("barnabas.tiered.storage='/remote'", "'/remote'")]
    [InlineData(
        Aiven + " rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage rsm.config.storage.root=tier",
        "tier"
    )]
    [InlineData("barnabas.tiered.storage=/remote", null)]
    [InlineData("barnabas.tiered.storage=file:///remote", null)]
    public async Task A_relative_directory_is_used_with_a_warning_that_resolves_it(string settings, string? relative)
    {
        var loggers = new RecordingLogger();

        await using var broker = await StartAsync(settings, loggers);

        var directory = Path.GetFullPath(relative ?? "/remote");
        var warnings = loggers.Lines.Where(line => line.Text.Contains("is a relative path", StringComparison.Ordinal)).ToList();
        Assert.True(_disk.DirectoryExists(directory));
        Assert.Equal(relative is null ? 0 : 1, warnings.Count);
        Assert.All(warnings, line =>
            Assert.Contains($"={relative} is a relative path, so tiered storage uses the directory {directory},", line.Text, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("barnabas.tiered.storage=gs://bucket", "must be s3://BUCKET/PREFIX or a directory")]
    [InlineData("barnabas.tiered.storage=s3:/bucket", "must be s3://BUCKET/PREFIX or a directory")]
    [InlineData("barnabas.tiered.storage=s3://", "must be s3://BUCKET/PREFIX or a directory")]
    [InlineData("barnabas.tiered.storage=rsm.config", "remote.log.storage.manager.class.name")]
    [InlineData("barnabas.tiered.storage=/remote rsm.config.encryption.enabled=true", "server-side encryption")]
    [InlineData(Aiven, "rsm.config.storage.backend.class")]
    [InlineData(Aiven + " rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage", "are supported")]
    public async Task An_unusable_setting_stops_the_start_with_its_cause(string settings, string expected) =>
        Assert.Contains(expected, (await Assert.ThrowsAsync<ConfigException>(() => StartAsync(settings))).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("s3://bucket", "s3://bucket/keys-")]
    [InlineData("s3://bucket/a/b", "s3://bucket/a/b/")]
    [InlineData("S3://bucket/a//", "s3://bucket/a/")]
    [InlineData("file:///remote", "/remote/keys-")]
    public void A_prefix_in_the_location_replaces_that_of_the_plugin(string location, string expected) =>
        Assert.Equal(expected, new RemoteStorageOptions(location, new Dictionary<string, string> { ["key.prefix"] = "keys-" }).Location);

    [Theory]
    [InlineData("local.retention.ms=1000 retention.ms=-1", null)]
    [InlineData("cleanup.policy=compact,delete", "only supports topics with cleanup.policy=delete")]
    [InlineData("local.retention.ms=-1", "must not be -1 as retention.ms value is set as 604800000")]
    [InlineData("local.retention.bytes=2 retention.bytes=1", "must not be more than retention.bytes")]
    [InlineData("remote.log.copy.disable=true local.retention.ms=1", "must be set to the identical value")]
    public async Task A_tiered_topic_is_validated_against_its_effective_retention(string settings, string? expected)
    {
        await using var broker = await StartAsync("barnabas.tiered.storage=/remote");
        await using var raw = await RawClient.ConnectAsync(broker);
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = "t",
            NumPartitions = 1,
            ReplicationFactor = 1,
        };
        foreach (var (key, value) in Map("remote.storage.enable=true " + settings))
            topic.Configs.Add(new() { Name = key, Value = value });

        var result = (await raw.CallAsync(new CreateTopicsRequest { TimeoutMs = 30_000, Topics = [topic] }, 7)).Topics[0];

        Assert.Equal(expected is null ? ErrorCode.None : ErrorCode.InvalidConfig, result.ErrorCode);
        Assert.Contains(expected ?? "", result.ErrorMessage ?? "", StringComparison.Ordinal);
    }

    private static Dictionary<string, string> Map(string settings) =>
        settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(setting => setting.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);

    private void SetHeader(string header) =>
        _disk.WriteAtomically("/data/meta.properties", header + string.Join('\n', _disk.ReadAllText("/data/meta.properties").Split('\n').Skip(2)));

    private Task<TestBroker> StartAsync(string settings, RecordingLogger? loggers = null) =>
        TestBroker.StartAsync(
            new()
            {
                InMemory = true,
                Disk = _disk,
                LogDirectory = "/data",
                Properties = Map(settings),
                Loggers = loggers ?? new(),
            }
        );
}
