using Barnabas.Storage;
using Barnabas.Tiering.Restore;
using static Barnabas.Tiering.Tests.Restore.StoredLog;

namespace Barnabas.Tiering.Tests.Restore;

public sealed class RestorePlanTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Overlapping_segments_yield_each_offset_once(bool hasLocalLayout)
    {
        using var log = new StoredLog(hasLocalLayout);
        await log.UploadAsync(0, Plain(3));
        await log.UploadAsync(1, Plain(1));
        await log.UploadAsync(2, Plain(3), new(0, 0), new(1, 4));

        var (values, reader) = await log.ReadAsync();

        Assert.Equal("0@0 1@0 2@0 3@0 4@1", values);
        Assert.Empty(reader.Plan.Warnings);
        Assert.Empty(reader.Plan.Omitted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_latest_lineage_wins_over_a_longer_one(bool hasLocalLayout)
    {
        using var log = new StoredLog(hasLocalLayout);
        await log.UploadAsync(0, Plain(4));
        await log.UploadAsync(4, Plain(4), new(0, 0), new(1, 5));
        log.BaseTimestamp = 100;
        await log.UploadAsync(2, Plain(3), new(0, 0), new(2, 2));

        var (values, reader) = await log.ReadAsync();

        Assert.Equal("0@0 1@0 2@2 3@2 4@2", values);
        Assert.StartsWith("Offsets 2 to 7 belong to another history", Assert.Single(reader.Plan.Omitted));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Two_histories_in_the_same_leader_epoch_are_an_error(bool hasLocalLayout)
    {
        using var log = new StoredLog(hasLocalLayout);
        await log.UploadAsync(0, Plain(2));
        var abandoned = await log.UploadAsync(2, "t7 t7 t7 c7");
        var live = await log.UploadAsync(2, Plain(2));

        var message = (await Assert.ThrowsAsync<RestoreException>(() => log.PlanAsync())).Message;

        Assert.All([$"{abandoned.Id}", $"{live.Id}", "--skip-segment"], text => Assert.Contains(text, message));
        Assert.Equal("0@0 1@0 2@0 3@0", (await log.ReadAsync(skipped: abandoned)).Values);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_later_history_in_a_lower_leader_epoch_is_an_error(bool hasLocalLayout)
    {
        using var log = new StoredLog(hasLocalLayout);
        await log.UploadAsync(0, Plain(2));
        var abandoned = await log.UploadAsync(2, Plain(3), new(0, 0), new(5, 2));
        log.BaseTimestamp = 100;
        var live = await log.UploadAsync(2, Plain(2), new(0, 0), new(1, 2));

        var message = (await Assert.ThrowsAsync<RestoreException>(() => log.PlanAsync())).Message;

        Assert.All([$"{abandoned.Id}", $"{live.Id}", "--skip-segment"], text => Assert.Contains(text, message));
        Assert.Equal("0@0 1@0 2@1 3@1", (await log.ReadAsync(skipped: abandoned)).Values);
    }

    [Fact]
    public async Task A_segment_of_an_earlier_lineage_does_not_fill_a_gap()
    {
        using var log = new StoredLog();
        await log.UploadAsync(0, Plain(6));
        log.BaseTimestamp = 100;
        await log.UploadAsync(4, Plain(2), new(0, 0), new(2, 2));

        Assert.Contains("no segment has offsets 2 to 3", (await Assert.ThrowsAsync<RestoreException>(() => log.PlanAsync())).Message);
    }

    [Theory]
    [InlineData(false, ".rsm-manifest")]
    [InlineData(true, ".leader_epoch_checkpoint")]
    public async Task A_gap_names_the_missing_object_and_the_offsets_on_either_side(bool hasLocalLayout, string suffix)
    {
        using var log = new StoredLog(hasLocalLayout);
        await log.UploadAsync(0, Plain(2));
        var missing = log.PathOf(await log.UploadAsync(2, Plain(2)), suffix);
        await log.UploadAsync(4, Plain(2));
        log.Disk.DeleteFile(missing);

        var message = (await Assert.ThrowsAsync<RestoreException>(() => log.PlanAsync())).Message;

        Assert.All([missing, "--end-offset 0:2", "--start-offset 0:4"], text => Assert.Contains(text, message));
        Assert.Equal("0@0 1@0", (await log.ReadAsync(new(0, 2))).Values);
        Assert.Equal("4@0 5@0", (await log.ReadAsync(new(4, long.MaxValue))).Values);
    }

    [Fact]
    public async Task Unfinished_uploads_at_either_end_are_reported_unless_they_were_repeated()
    {
        using var log = new StoredLog();
        foreach (var start in (int[])[0, 2, 4])
            log.Disk.DeleteFile(log.PathOf(await log.UploadAsync(start, Plain(2)), ".rsm-manifest"));
        await log.UploadAsync(2, Plain(2));

        var (values, reader) = await log.ReadAsync();

        Assert.Equal("2@0 3@0", values);
        Assert.Contains("segment at offset 0", Assert.Single(reader.Plan.Warnings));
        Assert.Collection(
            reader.Plan.Omitted,
            omission => Assert.Contains("Offsets 0 to 1 are not in the store", omission),
            omission => Assert.Contains("segment at offset 4", omission)
        );
    }

    [Fact]
    public async Task Records_below_the_last_known_log_start_offset_stay_deleted()
    {
        using var log = new StoredLog();
        await log.UploadAsync(0, Plain(1));
        await log.UploadAsync(2, Plain(2));
        await log.UploadAsync(4, Plain(1), [new(0, 3)]);

        var (values, reader) = await log.ReadAsync();

        Assert.Equal("3@0 4@0", values);
        Assert.Contains("below 3", Assert.Single(reader.Plan.Warnings));
    }

    [Fact]
    public async Task A_missing_log_is_an_error_unless_another_upload_has_its_offsets()
    {
        using var log = new StoredLog();
        var missing = log.PathOf(await log.UploadAsync(0, Plain(2)), ".log");
        log.Disk.DeleteFile(missing);

        Assert.Contains($"{missing} does not exist", (await Assert.ThrowsAsync<RestoreException>(() => log.PlanAsync())).Message);
        await log.UploadAsync(0, Plain(2));
        Assert.Equal("0@0 1@0", (await log.ReadAsync()).Values);
    }

    [Theory]
    [InlineData(".rsm-manifest", "\"version\"", "version", "is corrupt")]
    [InlineData(".rsm-manifest", "\"partition\":0", "\"partition\":1", "describes another segment")]
    [InlineData(".rsm-manifest", "\"compression\"", "\"encryption\":{},\"compression\"", "encrypted")]
    [InlineData(".rsm-manifest", "\"endOffset\":3", "\"endOffset\":4", "checksum does not match")]
    [InlineData(".indexes", "0 0", "0 1", "checksum does not match")]
    [InlineData(".indexes", "0 0", "0 x", "is corrupt")]
    [InlineData(".log", "3@0", "3@1", "no valid batch")]
    public async Task A_damaged_object_is_named_and_can_be_skipped(string suffix, string text, string replacement, string expected)
    {
        using var log = new StoredLog();
        await log.UploadAsync(0, Plain(2));
        var damaged = await log.UploadAsync(2, Plain(2));
        var path = log.PathOf(damaged, suffix);
        log.Replace(path, text, replacement);

        var message = (await Assert.ThrowsAsync<RestoreException>(() => log.ReadAsync())).Message;

        Assert.All([path, expected, $"--skip-segment {damaged.Id}"], part => Assert.Contains(part, message));
        Assert.Equal("0@0 1@0", (await log.ReadAsync(skipped: damaged)).Values);
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(false, "a/b/")]
    [InlineData(false, "a/b-")]
    [InlineData(true, "")]
    public async Task A_name_with_several_topic_IDs_requires_a_choice(bool hasLocalLayout, string keyPrefix)
    {
        using var log = new StoredLog(hasLocalLayout, keyPrefix);
        var (first, second) = (log.Partition, log.Partition with { TopicId = new(2, 2), Partition = 11 });
        await log.UploadAsync(0, Plain(1));
        log.Partition = second;
        await log.UploadAsync(0, Plain(1));
        log.Partition = first with { TopicId = new(3, 3) };
        await log.Layout.DeleteAsync(await log.UploadAsync(0, Plain(1)), CancellationToken.None);

        var topics = await StoredTopic.ListAsync(log.Layout.Store, keyPrefix, first.Topic, CancellationToken.None);

        Assert.Contains(
            $"IDs {first.TopicId}, {second.TopicId}. ",
            Assert.Throws<RestoreException>(() => StoredTopic.Choose(topics, first.Topic, null)).Message
        );
        Assert.Equal([11], StoredTopic.Choose(topics, first.Topic, second.TopicId).Partitions);
        Assert.Equal(first.TopicId, StoredTopic.Choose(topics, first.Topic, null, targetId: second.TopicId).Id);
    }

    [Fact]
    public async Task A_location_without_topics_suggests_its_prefixes()
    {
        using var log = new StoredLog(keyPrefix: "cluster/");
        await log.UploadAsync(0, Plain(1));

        var error = await Assert.ThrowsAsync<RestoreException>(() => StoredTopic.ListAsync(log.Layout.Store, "", null, CancellationToken.None));

        Assert.EndsWith("contains: cluster", error.Message);
    }
}
