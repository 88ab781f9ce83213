using Barnabas.Tiering.Restore;

namespace Barnabas.Tiering.Tests.Restore;

public sealed class TopicRestoreTests : IDisposable
{
    private readonly StoredLog _log = new();
    private readonly Target _target = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task A_restore_that_fails_after_each_record_ends_with_every_record_once()
    {
        await _log.UploadAsync(0, "t1 t2 . t1 a2 c1");
        await _log.UploadAsync(6, "t1 t2 a1 c2 .");
        _target.RecordsPerRun = 1;
        Dictionary<string, string> configs = new() { ["message.timestamp.type"] = "LogAppendTime" };

        for (var run = 0; run < 4; run++)
        {
            await Assert.ThrowsAsync<IOException>(() => RunAsync(configs));
            Assert.Equal("CreateTime", _target.Configs!["message.timestamp.type"]);
        }
        var last = await RunAsync(configs);

        Assert.Equal([0, 2, 3, 7, 10], _target.Records.Select(record => record.Timestamp));
        Assert.Equal((4, 2), (last.ExistingRecords, last.Partitions[0].AbortedRecords));
        Assert.Equal(
            ["cleanup.policy=delete", "message.timestamp.type=LogAppendTime", "retention.bytes=-1", "retention.ms=-1"],
            _target.Configs!.Where(pair => pair.Value is not null).Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal)
        );
        Assert.Equal(5, (await RunAsync(configs)).ExistingRecords);
    }

    [Fact]
    public async Task A_topic_with_one_different_record_is_rejected_unchanged()
    {
        await _log.UploadAsync(0, ". . .");
        await RunAsync([]);
        await _log.UploadAsync(3, ".");
        _target.Records[1] = _target.Records[1] with { Key = [] };

        Assert.Contains("offset 1 of partition 0 is not a record of this restore", (await Assert.ThrowsAsync<RestoreException>(() => RunAsync([]))).Message);
        Assert.Equal(3, _target.Records.Count);
    }

    [Theory]
    [InlineData("retention.ms", "1000", true)]
    [InlineData("cleanup.policy", "compact", true)]
    [InlineData("message.timestamp.type", "LogAppendTime", false)]
    public async Task An_existing_topic_that_would_lose_data_is_rejected(string key, string value, bool canBeAccepted)
    {
        await _log.UploadAsync(0, ".");
        _target.Configs = new TargetSettings("new", null, null, new Dictionary<string, string>()).FinalConfigs;
        _target.Configs["message.timestamp.type"] = "CreateTime";
        _target.Configs[key] = value;

        Assert.Contains($"exists with {key}={value}", (await Assert.ThrowsAsync<RestoreException>(() => RunAsync([]))).Message);
        Assert.Equal(canBeAccepted, await Record.ExceptionAsync(() => RunAsync(new() { [key] = value })) is null);
        Assert.Equal(canBeAccepted ? 1 : 0, _target.Records.Count);
    }

    private async Task<TopicRestore> RunAsync(Dictionary<string, string> configs)
    {
        var restore = new TopicRestore(_log.Source, _target, new("new", null, null, configs));
        await restore.RunAsync([await _log.PlanAsync()], isDryRun: false, CancellationToken.None);
        return restore;
    }

    /// <summary>A topic with one partition.</summary>
    private sealed class Target : IRestoreTarget
    {
        public List<RestoredRecord> Records { get; } = [];

        public Dictionary<string, string?>? Configs { get; set; }

        public int RecordsPerRun { get; set; } = int.MaxValue;

        public Task<ExistingTopic?> DescribeAsync(CancellationToken cancellation) =>
            Task.FromResult(Configs is null ? null : new ExistingTopic([(0, Records.Count)], 1, Configs));

        public Task CreateAsync(
            int partitions,
            short? replicationFactor,
            IReadOnlyDictionary<string, string?> configs,
            bool validateOnly,
            CancellationToken cancellation
        )
        {
            Configs = validateOnly ? Configs : new(configs);
            return Task.CompletedTask;
        }

        public Task AlterAsync(IReadOnlyDictionary<string, string?> configs, CancellationToken cancellation)
        {
            foreach (var (key, value) in configs)
                Configs![key] = value;
            return Task.CompletedTask;
        }

        public IAsyncEnumerable<RestoredRecord> ReadAsync(int partition, long start, long end, CancellationToken cancellation) =>
            Records.Select((record, offset) => record with { Offset = offset }).ToAsyncEnumerable();

        public async Task AppendAsync(int partition, long offset, IAsyncEnumerable<RestoredRecord> records, CancellationToken cancellation)
        {
            Assert.Equal(Records.Count, offset);
            await foreach (var record in records)
                Records.Add(Records.Count - offset < RecordsPerRun ? record : throw new IOException("Interrupted"));
        }
    }
}
