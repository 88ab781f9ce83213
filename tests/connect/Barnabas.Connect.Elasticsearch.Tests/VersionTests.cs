using Barnabas.Connect.Elasticsearch.Documents;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Elasticsearch.Tests;

public sealed class VersionTests
{
    private const long Timestamp = 1_800_000_000_000;

    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeMilliseconds(Timestamp + 1000);

    public static TheoryData<int> Seeds() => new(TestSeeds.Range(10));

    [Fact]
    public void The_stored_layouts_do_not_change() =>
        Assert.Equal(
            "3792887998509512352 8458928417406981",
            $"{KeyVersions.Of(RecordOf(1, 7, Timestamp))} {PositionVersions.Of(RecordOf(1, 7, Timestamp), Now)}"
        );

    [Theory]
    [InlineData(null)]
    [InlineData(0L)]
    [InlineData(long.MaxValue)]
    public void Any_timestamp_has_a_version_above_every_offset(long? timestamp) =>
        Assert.InRange(KeyVersions.Of(RecordOf(0, 0, timestamp)), 1L << 53, KeyVersions.Max);

    // The result must not depend on the order in which partitions are read, nor on the size of the puts.
    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_document_ends_with_the_last_record_of_the_partition_that_has_the_latest_timestamp(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 200; round++)
        {
            var times = Enumerable.Range(1, 8).Select(second => Timestamp + (second * 1000)).ToArray();
            random.Shuffle(times);
            var records = times.Select((time, offset) => RecordOf(random.Next(3), offset, time)).ToList();
            var (version, stored) = (-1L, (SinkRecord?)null);
            foreach (var put in records.Chunk(random.Next(1, 9)))
            {
                var changes = put.Select(record => new Change(record, "i", "k", WriteMode.RisingVersion, []) { Version = KeyVersions.Of(record) }).ToList();
                var document = new PendingDocument(changes[0]);
                changes[1..].ForEach(document.Add);
                while (!document.IsDone)
                {
                    var item = document.ToItem(default, new());
                    if (item.Version > version)
                    {
                        (version, stored) = (item.Version.Value, document.Complete()[^1].Record);
                        document.KnownVersion = version;
                        continue;
                    }

                    document.KnownVersion = version;
                    if (document.IsSuperseded)
                        document.Complete();
                }
            }

            var winner = records.MaxBy(record => record.Timestamp)!.OriginalPartition;
            Assert.Same(records.Last(record => record.OriginalPartition == winner), stored);
        }
    }

    [Fact]
    public void A_later_write_to_a_position_has_a_conflict_that_shows_whether_it_is_a_replay()
    {
        var record = RecordOf(0, 0, Timestamp);
        var stored = PositionVersions.Of(record, Now);
        Assert.True(PositionVersions.Of(record with { Fingerprint = ulong.MaxValue, Timestamp = long.MaxValue }, Now.AddSeconds(0.25)) < stored);
        Assert.True(PositionVersions.IsOf(record, stored));
        Assert.False(PositionVersions.IsOf(record with { Fingerprint = 6 }, stored));
        Assert.False(PositionVersions.IsOf(record with { Timestamp = Timestamp + 2000 }, stored));

        var future = record with { Timestamp = 2 * Timestamp };
        Assert.True(PositionVersions.IsOf(future, PositionVersions.Of(future, Now)));
    }

    [Fact]
    public void A_position_that_release_0_3_0_wrote_is_replaced_only_by_its_own_record()
    {
        const long Stored = (1L << 53) - 1 - Timestamp;
        Assert.True(PositionVersions.Of(RecordOf(0, 0, 0), DateTimeOffset.UnixEpoch) < Stored);
        Assert.True(PositionVersions.IsOf(RecordOf(0, 0, Timestamp), Stored));
        Assert.False(PositionVersions.IsOf(RecordOf(0, 0, Timestamp - 1), Stored));
    }

    private static SinkRecord RecordOf(int partition, long offset, long? timestamp) =>
        new()
        {
            Topic = "t",
            OriginalTopic = "t",
            OriginalPartition = partition,
            Offset = offset,
            Timestamp = timestamp,
            Fingerprint = 5,
        };
}
