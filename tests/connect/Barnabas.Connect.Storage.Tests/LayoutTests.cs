using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

public sealed class LayoutTests
{
    private readonly MemoryStore _store = new();

    [Theory]
    [InlineData("topics/t/partition=0/t+0+0000000009.json")]
    [InlineData("topics/t/partition=0/t+0+0000000009.json.gz", "s3.compression.type=gzip")]
    [InlineData("topics/t/partition=0/t+0+0000000009.snappy.parquet", "format.class=io.confluent.connect.s3.format.parquet.ParquetFormat")]
    [InlineData("topics/t/partition=0/t#0#009.avro", "format.class=AvroFormat", "file.delim=#", "filename.offset.zero.pad.width=3")]
    [InlineData("topics/t/id=7/a.b=c/t+0+0000000009.json", "partitioner.class=FieldPartitioner", "partition.field.name=id,a.b")]
    [InlineData("topics/t/year=2024/month=04/day=22/hour=14/t+0+0000000009.json", "partitioner.class=HourlyPartitioner", "timezone=Asia/Seoul")]
    [InlineData("topics/t/year=2024/month=04/day=22/hour=13/t+0+0000000009.json", "partitioner.class=HourlyPartitioner", "timezone=GMT+8")]
    [InlineData("topics/t/year=1970/month=01/day=01/t+0+0000000009.json", "partitioner.class=DailyPartitioner", "timestamp.extractor=Record")]
    [InlineData(
        "topics/t/year=2024/month=12/day=30/t+0+0000000009.json",
        "partitioner.class=DailyPartitioner",
        "timestamp.extractor=RecordField",
        "timestamp.field.unit=s",
        "timezone=-03:00"
    )]
    [InlineData(
        "topics/t/dt=2024-12-31/2025-01/Dec/0150/t+0+0000000009.json",
        "partitioner.class=TimeBasedPartitioner",
        "partition.duration.ms=600000",
        "path.format='dt'=YYYY-MM-dd/xxxx-ww/MMM/HHmm/",
        "locale=en-US",
        "timestamp.extractor=RecordField",
        "timestamp.field=iso"
    )]
    public async Task S3_sink_file_names_match_the_Confluent_connector(string expected, params string[] settings)
    {
        var task = await TaskDriver.StartAsync(_store, ["flush.size=1", .. settings]);
        task.Position = 9;
        await task.PutJsonAsync("""{"id":7,"a":{"b":"c"},"timestamp":1735603200,"iso":"2024-12-31T10:59:00+09:00"}""");
        Assert.Equal([expected], _store.DataFiles);
    }

    [Theory]
    [InlineData("MicroTimestamp", 1_714_824_000_123_456L, "year=2024/month=05/day=04")]
    [InlineData("NanoTimestamp", -1L, "year=1969/month=12/day=31")]
    [InlineData("Date", 19_847, "year=2024/month=05/day=04")]
    public async Task The_timestamp_field_is_read_in_the_unit_of_its_schema(string type, object count, string directory)
    {
        var time = SchemaBuilder.OfType(count is int ? SchemaType.Int32 : SchemaType.Int64).Named("io.debezium.time." + type).Build();
        var row = new Struct(SchemaBuilder.Struct().Field("at", time).Build()).Put("at", count);
        string[] settings = ["flush.size=1", "partitioner.class=DailyPartitioner", "timestamp.extractor=RecordField", "timestamp.field=after.at"];
        var task = await TaskDriver.StartAsync(_store, settings);
        await task.PutValuesAsync([new Struct(SchemaBuilder.Struct().Field("after", row.Schema).Build()).Put("after", row)]);
        Assert.Contains(directory, Assert.Single(_store.DataFiles));
    }

    [Fact]
    public async Task A_null_with_a_default_stays_null_in_the_directory_and_in_a_JSON_file()
    {
        var text = SchemaBuilder.OfType(SchemaType.String).Default("new");
        var schema = SchemaBuilder.Struct().Field("required", text.Build()).Field("v", text.Optional().Build()).Build();
        var task = await TaskDriver.StartAsync(_store, ["flush.size=1", "partitioner.class=FieldPartitioner", "partition.field.name=v"]);
        await task.PutValuesAsync([new Struct(schema).Put("v", null)]);
        var file = Assert.Single(_store.DataFiles);
        Assert.Contains("/v=__HIVE_DEFAULT_PARTITION__/", file);
        Assert.Equal("""{"required":"new","v":null}""", System.Text.Encoding.UTF8.GetString(_store.Files[file]).TrimEnd());
    }

    [Fact]
    public async Task A_decimal_is_a_number_in_a_JSON_file()
    {
        var schema = SchemaBuilder.Struct().Field("v", LogicalTypes.DecimalBuilder(2).Build()).Build();
        var task = await TaskDriver.StartAsync(_store, ["flush.size=1"]);
        await task.PutValuesAsync([new Struct(schema).Put("v", BigDecimal.Parse("19.90"))]);
        Assert.Equal("""{"v":19.90}""", System.Text.Encoding.UTF8.GetString(_store.Files[Assert.Single(_store.DataFiles)]).TrimEnd());
    }

    [Theory]
    [InlineData("io.confluent.connect.hdfs.parquet.ParquetFormat", "parquet")]
    [InlineData("io.confluent.connect.hdfs3.string.StringFormat", "txt")]
    public async Task HDFS_sink_file_names_contain_the_first_and_last_offset(string format, string extension)
    {
        var task = await TaskDriver.StartAsync(_store, ["flush.size=2", $"format.class={format}"], SinkFlavor.Hdfs);
        await task.PutJsonAsync("""{"a":1}""", null, """{"a":2}""", """{"a":3}""");
        Assert.Equal([$"topics/t/partition=0/t+0+0000000000+0000000002.{extension}"], _store.DataFiles);
    }

    [Fact]
    public async Task A_timestamp_without_a_schema_is_stored_in_JSON_as_epoch_milliseconds()
    {
        var (task, time) = (await TaskDriver.StartAsync(_store, ["flush.size=2"]), DateTime.UnixEpoch.AddSeconds(2));
        await task.PutValuesAsync([new Dictionary<object, object?> { ["id"] = 1L, ["at"] = time }, time]);
        Assert.Equal(["""{"id":1,"at":2000}""", "2000"], _store.Lines);
    }

    [Fact]
    public async Task Byte_arrays_are_stored_with_their_separator()
    {
        var task = await TaskDriver.StartAsync(_store, ["flush.size=2", "format.class=ByteArrayFormat", @"format.bytearray.separator=\t"]);
        await task.PutValuesAsync([new byte[] { 255 }, new byte[] { 1, 2 }]);
        Assert.Equal([255, 9, 1, 2, 9], _store.Files["topics/t/partition=0/t+0+0000000000.bin"]);
    }

    [Theory]
    [InlineData("../../x", "k=..%2F..%2Fx")]
    [InlineData("a\\b:c=%2F\n", "k=a%5Cb%3Ac%3D%252F%0A")]
    [InlineData("센서 1", "k=센서 1")]
    [InlineData("", "k=__HIVE_DEFAULT_PARTITION__")]
    [InlineData(null, "k=__HIVE_DEFAULT_PARTITION__")]
    public async Task A_partition_field_value_cannot_cause_path_traversal(string? value, string directory)
    {
        var task = await TaskDriver.StartAsync(_store, ["flush.size=1", "partitioner.class=FieldPartitioner", "partition.field.name=k"]);
        await task.PutValuesAsync([new Dictionary<object, object?> { ["k"] = value }]);
        Assert.Equal([$"topics/t/{directory}/t+0+0000000000.json"], _store.DataFiles);
    }

    [Theory]
    [InlineData("..", "%2E%2E")]
    [InlineData("pub/users", "pub/users")]
    [InlineData("topic=a:b", "topic=a%3Ab")]
    [InlineData("a/../../b", "a%2F..%2F..%2Fb")]
    [InlineData("_barnabas/commits", "%5Fbarnabas/commits")]
    [InlineData("t/t+0+0000000000.json", "t%2Ft+0+0000000000.json")]
    [InlineData("/etc", "%2Fetc")]
    [InlineData("_barnabas", "%5Fbarnabas")]
    public async Task A_rewritten_topic_name_cannot_cause_path_traversal(string topic, string directory)
    {
        var task = await TaskDriver.StartAsync(_store, ["flush.size=1"]);
        await task.PutAsync(task.Record(0, 1L) with { Topic = topic });
        Assert.Contains($"topics/{directory}/partition=0/t+0+0000000000.json", _store.Files.Keys);
    }

    [Fact]
    public async Task A_directory_name_that_is_too_long_is_a_bad_record()
    {
        var task = await TaskDriver.StartAsync(_store, ["partitioner.class=FieldPartitioner", "partition.field.name=k"], isTolerant: true);
        await task.PutJsonAsync($$"""{"k":"{{new string('/', 100)}}"}""");
        Assert.Contains("255 bytes", Assert.Single(task.DeadLetters));
    }

    [Fact]
    public async Task A_tombstone_fails_with_its_position_or_is_skipped()
    {
        var failing = await TaskDriver.StartAsync(_store, []);
        var error = await Assert.ThrowsAsync<DataException>(() => failing.PutJsonAsync("1", null));
        Assert.Contains("topic t, partition 0, offset 1: The value is null. Set behavior.on.null.values=ignore", error.Message);

        var ignoring = await TaskDriver.StartAsync(_store, ["behavior.on.null.values=ignore", "flush.size=1"]);
        await ignoring.PutJsonAsync("1", null);
        Assert.Equal(["1"], _store.Lines);
        Assert.Equal(2, await ignoring.PreCommitAsync());
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task By_default_a_tombstone_is_a_dead_letter_for_S3_and_is_ignored_for_HDFS(bool isS3, int deadLetters)
    {
        var task = await TaskDriver.StartAsync(_store, ["flush.size=2"], isS3 ? SinkFlavor.S3 : SinkFlavor.Hdfs, isTolerant: true);
        await task.PutJsonAsync("1", null, "2");
        Assert.Equal(["1", "2"], _store.Lines);
        Assert.Equal((deadLetters, 3), (task.DeadLetters.Count, await task.PreCommitAsync()));
    }

    [Theory]
    [InlineData("rotate.schedule.interval.ms=60000")]
    [InlineData("rotate.interval.ms=60000")]
    [InlineData("rotate.interval.ms=60000", "timestamp.extractor=Record")]
    public async Task Files_rotate_on_an_idle_topic_and_the_first_new_record_does_not_trigger_an_immediate_rotation(params string[] settings)
    {
        var task = await TaskDriver.StartAsync(_store, settings);
        for (var files = 0; files < 2; files++)
        {
            await task.PutJsonAsync("1");
            task.Clock.Now += TimeSpan.FromSeconds(30);
            await task.PutJsonAsync("2");
            Assert.Equal(files, _store.DataFiles.Count);
            task.Clock.Now += TimeSpan.FromSeconds(90);
            await task.PutAsync();
            Assert.Equal((files + 1, 2 * (files + 1)), (_store.DataFiles.Count, _store.Lines.Count));
            task.Clock.Now += TimeSpan.FromHours(1);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(true, "rotate.interval.ms=-1")]
    [InlineData(false, "rotate.interval.ms=86400000")]
    [InlineData(false, "rotate.schedule.interval.ms=86400000")]
    [InlineData(false, "rotate.schedule.interval.ms=-1")]
    public async Task Files_are_committed_after_an_hour_unless_a_setting_decides(bool isCommitted, params string[] settings)
    {
        var task = await TaskDriver.StartAsync(_store, settings);
        await task.PutJsonAsync("1");
        task.Clock.Now += TimeSpan.FromMinutes(59);
        await task.PutJsonAsync("2");
        Assert.Empty(_store.Lines);

        task.Clock.Now += TimeSpan.FromMinutes(1);
        await task.PutAsync();
        Assert.Equal(isCommitted ? ["1", "2"] : [], _store.Lines);
    }

    [Fact]
    public async Task Rotation_by_record_timestamp_closes_the_file_before_the_first_record_of_the_next_interval()
    {
        var task = await TaskDriver.StartAsync(_store, ["rotate.interval.ms=2", "timestamp.extractor=Record"]);
        await task.PutJsonAsync("0", "1", "2");
        Assert.Equal(["0", "1"], _store.Lines);
        Assert.Equal(2, await task.PreCommitAsync());
    }

    [Fact]
    public async Task A_future_dated_record_does_not_delay_the_rotation_of_a_busy_partition()
    {
        var task = await TaskDriver.StartAsync(_store, ["rotate.interval.ms=60000", "timestamp.extractor=Record"]);
        await task.PutAsync(task.Record(0, 0L) with { Timestamp = task.Clock.Now.AddYears(1).ToUnixTimeMilliseconds() });
        for (long offset = 1; offset <= 2; offset++)
        {
            task.Clock.Now += TimeSpan.FromSeconds(40);
            await task.PutAsync(task.Record(offset, offset) with { Timestamp = task.Clock.Now.ToUnixTimeMilliseconds() });
        }

        Assert.Equal(["0", "1"], _store.Lines);
    }

    [Fact]
    public async Task Many_tiny_spills_trigger_a_commit_that_bounds_the_number_of_spilled_chunks()
    {
        var task = await TaskDriver.StartAsync(_store, ["partitioner.class=FieldPartitioner", "partition.field.name=k", "buffer.memory.bytes=1024"]);
        var values = Enumerable.Range(0, 5).Select(key => TaskDriver.Json($$"""{"k":{{key}}}""")).ToList();
        await task.PutValuesAsync(Enumerable.Range(0, 66_000).Select(n => values[n % 5]));
        Assert.Equal(5, _store.DataFiles.Count);
        Assert.InRange(task.Sink.Usage.SpilledChunks, 0, 1000);
    }

    [Fact]
    public async Task A_backfill_into_1000_directories_stays_within_the_memory_budget()
    {
        const int budget = 256 << 10;
        var task = await TaskDriver.StartAsync(
            _store,
            ["partitioner.class=FieldPartitioner", "partition.field.name=k", $"buffer.memory.bytes={budget}", "rotate.interval.ms=1000"]
        );
        var values = Enumerable.Range(0, 20_000).Select(n => $$"""{"k":{{n % 1000}},"n":{{n}},"text":"{{new string('x', 100)}}"}""").ToList();
        foreach (var batch in values.Chunk(500))
        {
            await task.PutJsonAsync(batch);
            Assert.InRange(task.Sink.Usage.MemoryBytes, 0, budget + (64 << 10));
        }

        Assert.True(task.Sink.Usage.RowBytes > 8 * budget);
        task.Clock.Now += TimeSpan.FromDays(1);
        await task.PutAsync();
        Assert.Equal(1000, _store.DataFiles.Count);
        Assert.Equal(values.Order(StringComparer.Ordinal), _store.Lines.Order(StringComparer.Ordinal));
        Assert.Equal((0, 0, 0), (task.Sink.Usage.MemoryBytes, task.Sink.Usage.RowBytes, task.Sink.Usage.Files));
    }

    [Theory]
    [InlineData("format.class=JsonFormat", "hive.integration=true")]
    [InlineData("hive.metastore.uris=", "hive.integration=true", "format.class=AvroFormat")]
    [InlineData("hdfs.authentication.kerberos=true")]
    [InlineData("store.kafka.keys=true")]
    [InlineData("s3.credentials.provider.class=com.example.Provider")]
    [InlineData("format.class=io.confluent.connect.hdfs.orc.OrcFormat")]
    [InlineData("partitioner.class=com.example.FieldPartitioner")]
    [InlineData("topics.dir=a/../..")]
    [InlineData("file.delim=/")]
    [InlineData("timezone=Mars/Olympus")]
    [InlineData("store.url=file://relative/path")]
    [InlineData("store.url=http://user:secret@127.0.0.1")]
    [InlineData("s3.bucket.name=", "store.url=http://127.0.0.1:1")]
    [InlineData("s3.acl.canned=nonsense", "s3.bucket.name=b", "store.url=http://127.0.0.1:1")]
    [InlineData("value.schema={", "format.class=ParquetFormat")]
    [InlineData("path.format='..'/YYYY", "partitioner.class=TimeBasedPartitioner", "partition.duration.ms=1")]
    [InlineData("path.format=year=YYYY", "partitioner.class=TimeBasedPartitioner", "partition.duration.ms=1")]
    public void Validation_reports_the_key_of_an_invalid_setting_without_revealing_secrets(params string[] settings)
    {
        var error = Assert.Single(new StorageSinkConnector(SinkFlavor.S3, TimeProvider.System).ValidateTogether(TaskDriver.Config(settings)));
        Assert.Equal(settings[0].Split('=')[0], error.Key);
        Assert.DoesNotContain("secret", error.Value);
    }

    [Fact]
    public void Validation_accepts_tuning_and_license_keys() =>
        Assert.Empty(
            new StorageSinkConnector(SinkFlavor.S3, TimeProvider.System).ValidateTogether(
                TaskDriver.Config(
                    "s3.part.size=5242880",
                    "confluent.license=",
                    "hive.integration=false",
                    "storage.class=io.confluent.connect.s3.storage.S3Storage"
                )
            )
        );
}
