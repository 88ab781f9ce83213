using System.Buffers.Binary;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class AppendTests : IDisposable
{
    private const long NoTimestamp = long.MinValue;
    private const int RecordBatchHeaderBytes = 61;
    private readonly StorageFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Appends_get_consecutive_offsets_and_the_leader_epoch()
    {
        using var log = _fixture.Open();
        var first = log.AppendAsLeader(Batches.Of("a", "b", "c"), 4);
        var second = log.AppendAsLeader(Batches.Of("d"), 5);
        Assert.Equal((0L, 2L), (first.FirstOffset, first.LastOffset));
        Assert.Equal((3L, 3L, 4L), (second.FirstOffset, second.LastOffset, log.LogEndOffset));
        using var data = log.Read(0, 10_000, FetchIsolation.LogEnd, true);
        Assert.Equal(["a", "b", "c", "d"], Batches.Values(data.Records));
        Assert.Equal(5, log.LatestEpoch);
        Assert.Equal(4, log.EpochForOffset(2));
        Assert.Equal(3, log.EndOffsetForEpoch(4).Offset);
    }

    [Fact]
    public void A_batch_with_an_invalid_checksum_fails_with_CorruptMessage()
    {
        using var log = _fixture.Open();
        var batch = Batches.Of("a");
        batch.Span[^1] ^= 1;
        Assert.Equal(ErrorCode.CorruptMessage, AssertRejected(log, batch).ErrorCode);
        Assert.Equal(0, log.LogEndOffset);
    }

    [Fact]
    public void A_batch_above_max_message_bytes_fails_with_MessageTooLarge()
    {
        using var log = _fixture.Open(StorageFixture.Small with { MaxMessageBytes = 80 });
        Assert.Equal(ErrorCode.MessageTooLarge, AssertRejected(log, Batches.Of(new string('x', 100))).ErrorCode);
    }

    [Fact]
    public void A_batch_above_segment_bytes_fails_with_RecordListTooLarge()
    {
        using var log = _fixture.Open(StorageFixture.Small with { SegmentBytes = 100 });
        Assert.Equal(ErrorCode.RecordListTooLarge, AssertRejected(log, Batches.Of(new string('x', 100))).ErrorCode);
    }

    [Fact]
    public void Two_batches_in_one_client_append_are_rejected()
    {
        using var log = _fixture.Open();
        byte[] two = [.. Batches.Of("a").Span, .. Batches.Of("b").Span];
        Assert.Equal(ErrorCode.InvalidRecord, AssertRejected(log, two).ErrorCode);
    }

    [Fact]
    public void Control_batches_from_clients_are_rejected()
    {
        using var log = _fixture.Open();
        Assert.Equal(ErrorCode.InvalidRecord, AssertRejected(log, Batches.Marker(true, 1, 0, _fixture.Time.NowMs)).ErrorCode);
    }

    [Fact]
    public void Old_message_formats_are_rejected()
    {
        using var log = _fixture.Open();
        var batch = Batches.Of("a");
        batch.Span[16] = 1;
        Assert.Equal(ErrorCode.InvalidRecord, AssertRejected(log, batch).ErrorCode);
    }

    [Fact]
    public void A_compacted_topic_rejects_records_without_a_key_and_lists_them()
    {
        using var log = _fixture.Open(StorageFixture.Small with { Compact = true });
        var rejection = Assert.IsType<RecordValidationException>(AssertRejected(log, Batches.WithNullKey("v")));
        Assert.Equal(ErrorCode.InvalidRecord, rejection.ErrorCode);
        Assert.Equal([new RecordError(0, "Compacted topic cannot accept message without key in topic partition t-0")], rejection.RecordErrors);
    }

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Gzip)]
    public void Out_of_range_timestamps_are_rejected(CompressionType compression)
    {
        using var log = _fixture.Open();
        var tooLate = _fixture.Time.NowMs + 3_600_001;
        var rejection = Assert.IsType<RecordValidationException>(AssertRejected(log, Batches.Compressed(compression, tooLate, "v")));
        Assert.Equal(ErrorCode.InvalidTimestamp, rejection.ErrorCode);
        log.UpdateConfig(StorageFixture.Small with { TimestampBeforeMaxMs = 10 });
        Assert.Equal(ErrorCode.InvalidTimestamp, AssertRejected(log, Batches.Compressed(compression, _fixture.Time.NowMs - 11, "v")).ErrorCode);
        log.AppendAsLeader(Batches.Compressed(compression, _fixture.Time.NowMs - 10, "v"), 0);
    }

    [Theory]
    [InlineData(new long[] { 0, -11, 0 }, new[] { 1 })]
    [InlineData(new long[] { 0, 11, 0, 12 }, new[] { 1, 3 })]
    [InlineData(new long[] { 0, NoTimestamp, -10, 10 }, new int[0])]
    [InlineData(new long[] { 0, NoTimestamp, -11 }, new[] { 2 })]
    public void Timestamp_validation_lists_exactly_the_records_that_are_out_of_range(long[] offsetsFromNow, int[] invalid)
    {
        using var log = _fixture.Open(StorageFixture.Small with { TimestampBeforeMaxMs = 10, TimestampAfterMaxMs = 10 });
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        foreach (var offset in offsetsFromNow)
            builder.Append(offset == NoTimestamp ? RecordBatchLayout.NoTimestamp : _fixture.Time.NowMs + offset, null, null);

        var error = Record.Exception(() => log.AppendAsLeader(builder.Build(), 0));

        Assert.Equal(invalid, error is null ? [] : Assert.IsType<RecordValidationException>(error).RecordErrors.Select(record => record.BatchIndex));
    }

    [Fact]
    public void Log_append_time_is_stamped_on_the_batch()
    {
        using var log = _fixture.Open(StorageFixture.Small with { TimestampType = TimestampType.LogAppendTime });
        var info = log.AppendAsLeader(Batches.At(5, "v"), 0);
        Assert.Equal(_fixture.Time.NowMs, info.LogAppendTimeMs);
        using var data = log.Read(0, 1000, FetchIsolation.LogEnd, true);
        foreach (var batch in RecordBatches.Enumerate(data.Records))
        {
            batch.EnsureValid();
            Assert.Equal((TimestampType.LogAppendTime, _fixture.Time.NowMs), (batch.TimestampType, batch.MaxTimestamp));
        }
    }

    [Fact]
    public void Batches_are_recompressed_with_the_topic_codec()
    {
        using var log = _fixture.Open(StorageFixture.Small with { CompressionType = CompressionType.Gzip });
        log.AppendAsLeader(Batches.Of("a", "b"), 3);
        log.AppendAsLeader(Batches.Of("c"), 3);
        using var data = log.Read(0, 10_000, FetchIsolation.LogEnd, true);
        Assert.Equal(["a", "b", "c"], Batches.Values(data.Records));
        foreach (var batch in RecordBatches.Enumerate(data.Records))
        {
            batch.EnsureValid();
            Assert.Equal((CompressionType.Gzip, 3), (batch.Compression, batch.PartitionLeaderEpoch));
        }
    }

    [Fact]
    public void A_disk_error_on_append_takes_only_that_log_directory_offline()
    {
        _fixture.Disk.CreateDirectory("/other");
        using var manager = _fixture.NewManager(null, StorageFixture.LogDir, "/other");
        manager.Startup();
        var failed = new List<string>();
        manager.DirectoryFailed += d => failed.Add(d.Path);
        var first = manager.GetOrCreateLog(new TopicPartition("a", 0), StorageFixture.TopicId, StorageFixture.Small);
        var second = manager.GetOrCreateLog(new TopicPartition("a", 1), StorageFixture.TopicId, StorageFixture.Small);
        Assert.NotEqual(first.LogDirectory.Path, second.LogDirectory.Path);
        first.AppendAsLeader(Batches.Of("v"), 0);
        _fixture.Disk.FailsAt = path => path.StartsWith(first.LogDirectory.Path, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.KafkaStorageError, AssertRejected(first, Batches.Of("w")).ErrorCode);
        _fixture.Disk.FailsAt = null;
        Assert.Equal(ErrorCode.KafkaStorageError, AssertRejected(first, Batches.Of("w")).ErrorCode);
        Assert.Throws<KafkaStorageException>(() => first.Read(0, 100, FetchIsolation.LogEnd, true));
        Assert.Equal([first.LogDirectory.Path], failed);
        Assert.Null(manager.GetLog(new TopicPartition("a", 0)));
        second.AppendAsLeader(Batches.Of("v"), 0);
        var next = manager.GetOrCreateLog(new TopicPartition("a", 2), StorageFixture.TopicId, StorageFixture.Small);
        Assert.Equal(second.LogDirectory.Path, next.LogDirectory.Path);
        Assert.Equal([ErrorCode.KafkaStorageError, ErrorCode.None], manager.Describe().Select(static d => d.ErrorCode));
    }

    [Fact]
    public void AppendAsFollower_keeps_the_leader_offsets_and_rejects_out_of_order_batches()
    {
        using var log = _fixture.Open();
        byte[] two = [.. Batches.Assigned(0, 2, "a", "b").Span, .. Batches.Assigned(2, 3, "c").Span];
        var info = log.AppendAsFollower(two);
        Assert.Equal((0L, 2L, 3, 2), (info.FirstOffset, info.LastOffset, info.LastLeaderEpoch, info.BatchCount));
        Assert.Equal(ErrorCode.OffsetOutOfRange, Assert.Throws<KafkaException>(() => log.AppendAsFollower(Batches.Assigned(1, 3, "x"))).ErrorCode);
        Assert.Equal(3, log.LogEndOffset);
    }

    [Fact]
    public void The_raft_leader_assigns_its_own_offsets_and_epochs()
    {
        using var log = _fixture.Open();
        log.AppendAsLeader(Batches.Assigned(0, 7, "a"), 7, AppendOrigin.RaftLeader);
        Assert.Equal(
            ErrorCode.InvalidRecord,
            Assert.ThrowsAny<KafkaException>(() => log.AppendAsLeader(Batches.Assigned(1, 6, "b"), 7, AppendOrigin.RaftLeader)).ErrorCode
        );
    }

    [Theory]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public void Malformed_compressed_records_are_rejected(CompressionType compression)
    {
        using var log = _fixture.Open();
        var valid = Batches.Compressed(compression, _fixture.Time.NowMs, "a", "b", "c");
        var garbage = valid.ToArray();
        for (var i = RecordBatchHeaderBytes; i < garbage.Length; i++)
            garbage[i] = (byte)((i * 37) + 11);
        Assert.Equal(ErrorCode.InvalidRecord, AssertRejected(log, WithCrc(garbage)).ErrorCode);
        foreach (var count in new[] { 2, 4 })
        {
            var miscounted = valid.ToArray();
            BinaryPrimitives.WriteInt32BigEndian(miscounted.AsSpan(23), count - 1);
            BinaryPrimitives.WriteInt32BigEndian(miscounted.AsSpan(57), count);
            Assert.Equal(ErrorCode.InvalidRecord, AssertRejected(log, WithCrc(miscounted)).ErrorCode);
        }

        Assert.Equal(0, log.LogEndOffset);
        log.AppendAsLeader(valid, 0);
        Assert.Equal(3, log.LogEndOffset);
    }

    [Fact]
    public void The_max_timestamp_of_a_compressed_batch_is_recomputed_from_its_records()
    {
        using var log = _fixture.Open();
        var batch = Batches.Compressed(CompressionType.Gzip, 1234, "a").ToArray();
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(35), _fixture.Time.NowMs);
        Assert.Equal(1234, log.AppendAsLeader(WithCrc(batch), 0).MaxTimestamp);
        using var data = log.Read(0, 1000, FetchIsolation.LogEnd, true);
        foreach (var read in RecordBatches.Enumerate(data.Records))
        {
            read.EnsureValid();
            Assert.Equal(1234, read.MaxTimestamp);
        }
    }

    [Fact]
    public void A_compressed_batch_with_wrong_offset_deltas_is_rebuilt()
    {
        using var log = _fixture.Open();
        // Length, attributes, timestamp delta, then the offset delta as a zigzag varint.
        var plain = Batches.Of("a").ToArray();
        plain[RecordBatchHeaderBytes + 3] = 2 << 1;
        Assert.Equal(ErrorCode.InvalidRecord, AssertRejected(log, WithCrc(plain)).ErrorCode);
        using var buffer = new PooledBuffer(BufferPool.Shared, 256, 4096);
        CompressionCodecs.Get(CompressionType.Gzip).Compress(plain.AsSpan(RecordBatchHeaderBytes), buffer);
        byte[] zipped = [.. plain.AsSpan(0, RecordBatchHeaderBytes), .. buffer.WrittenSpan];
        BinaryPrimitives.WriteInt32BigEndian(zipped.AsSpan(8), zipped.Length - 12);
        zipped[22] = (byte)CompressionType.Gzip;
        log.AppendAsLeader(WithCrc(zipped), 0);
        using var data = log.Read(0, 1000, FetchIsolation.LogEnd, true);
        Assert.Equal(["a"], Batches.Values(data.Records));
        foreach (var batch in RecordBatches.Enumerate(data.Records))
        {
            Assert.Equal(CompressionType.Gzip, batch.Compression);
            foreach (ref readonly var record in batch.Records())
                Assert.Equal(0, record.Offset);
        }
    }

    [Fact]
    public void A_producer_batch_marked_as_LogAppendTime_is_rejected()
    {
        using var log = _fixture.Open(StorageFixture.Small with { TimestampType = TimestampType.LogAppendTime });
        var batch = Batches.Of("a").ToArray();
        batch[22] |= 0x08;
        Assert.Equal(ErrorCode.InvalidTimestamp, AssertRejected(log, WithCrc(batch)).ErrorCode);
    }

    private static byte[] WithCrc(byte[] batch)
    {
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(21)));
        return batch;
    }

    private static KafkaException AssertRejected(UnifiedLog log, Memory<byte> batch) => Assert.ThrowsAny<KafkaException>(() => log.AppendAsLeader(batch, 0));
}
