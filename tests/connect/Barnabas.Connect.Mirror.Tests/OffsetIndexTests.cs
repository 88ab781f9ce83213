using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.Source;
using Barnabas.Connect.Mirror.Translation;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Tests;

/// <summary>Checks the recorder, the format and the lookup together against a model of both logs.</summary>
public sealed class OffsetIndexTests
{
    private static readonly ReplicatedLog Log = new(new TopicPartition("t", 0), new Uuid(1, 2), new Uuid(3, 4));

    public static TheoryData<int> Seeds => [.. TestSeeds.Range(20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Translation_resumes_at_the_next_record_despite_gaps_crashes_zombies_and_compaction(int seed)
    {
        var random = new Random(seed);
        var source = new List<long>();
        for (var offset = 0L; source.Count < 20_000; offset += random.Next(2) == 0 ? 1 : random.Next(2, 9))
            source.Add(offset);

        // The target holds indexes into the source; null is a transaction marker. Each task starts at the committed position.
        List<int?> target = [];
        List<IndexBlock> topic = [];
        var committed = 0;
        List<Writer> writers = [];
        while (committed < source.Count)
        {
            if (writers.Count == 0 || random.Next(100) == 0)
                writers.Add(new Writer(committed, new RunRecorder(committed == 0 ? 0 : source[committed - 1] + 1)));
            var writer = writers[random.Next(writers.Count)];
            for (var count = random.Next(1, 50); count > 0 && writer.Next < source.Count; count--)
            {
                Assert.True(writer.Runs.Add(source[writer.Next], target.Count));
                target.Add(writer.Next++);
            }

            if (random.Next(3) == 0)
                target.Add(null);
            if (random.Next(4) == 0)
            {
                topic.AddRange(writer.Runs.Take(Log).Select(block => IndexBlock.Parse(block.Key(), block.Value())));
                committed = random.Next(3) == 0 ? Math.Max(committed, writer.Next) : committed;
            }

            if (random.Next(50) == 0)
                writers.Remove(writer);
        }

        if (seed % 2 == 0)
            topic = [.. Enumerable.Reverse(topic).DistinctBy(block => Convert.ToHexString(block.Key())).Reverse()];
        var index = new LogIndex();
        foreach (var (offset, block) in topic.Index())
            index.Add(block, offset);
        Assert.Equal(LogIndex.MaxZones, index.ZoneCount);

        var lastCopy = new int[source.Count];
        foreach (var (offset, record) in target.Index().Where(entry => entry.Item is not null))
            lastCopy[record!.Value] = offset;
        for (var query = 0; query < 200; query++)
        {
            var lookup = new OffsetLookup(random.NextInt64(source[^1] + 1));
            var read = index.Begin(lookup).SelectMany(range => topic[(int)range.First..((int)range.Last + 1)]).ToList();
            read.ForEach(lookup.Add);
            var result = lookup.Result(isSourceEnd: false)!.Value;

            var next = source.FindIndex(offset => offset >= lookup.Upstream);
            Assert.True(result.IsExact);
            Assert.Equal(next, target[(int)result.Offset]);
            Assert.True(lastCopy.Skip(next).Min() >= result.Offset, $"Seed {seed} skips a record after offset {lookup.Upstream}.");
            Assert.InRange(read.Count, 0, topic.Count / 2);
        }
    }

    [Fact]
    public void An_offset_that_no_block_covers_falls_back_to_the_end_of_the_previous_block()
    {
        var recorder = new RunRecorder(0);
        recorder.Add(0, 10);
        recorder.AddUnknown(1);
        recorder.AddUnknown(2);
        recorder.Add(3, 13);
        var lookup = new OffsetLookup(2);
        recorder.Take(Log).ForEach(lookup.Add);

        Assert.Equal(new TranslatedOffset(11, IsExact: false), lookup.Result(isSourceEnd: false));
    }

    [Fact]
    public void Trailing_markers_are_covered_only_after_the_earlier_records_are_acknowledged()
    {
        var recorder = new RunRecorder(0);
        recorder.Add(0, 0);
        recorder.AddGap(2, 5);
        Assert.Equal(1, recorder.Take(Log).Single().To);
        recorder.Add(1, 1);
        Assert.Equal(5, recorder.Take(Log).Single().To);
        Assert.Empty(recorder.Take(Log));
    }

    [Fact]
    public void Each_gap_is_covered_while_later_records_are_in_flight()
    {
        var recorder = new RunRecorder(0);
        recorder.AddGap(1, 2);
        recorder.AddGap(1, 5);
        recorder.AddGap(6, 9);

        recorder.Add(0, 0);
        Assert.Equal(5, recorder.Take(Log).Single().To);
        recorder.Add(5, 1);
        Assert.Equal(9, recorder.Take(Log).Single().To);
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 10)]
    public void A_group_at_the_source_end_starts_after_the_last_duplicate(bool isSourceEnd, long expected)
    {
        var lookup = new OffsetLookup(5);
        lookup.Add(new IndexBlock(Log, 0, 5, [new(0, 5, 5)]));
        lookup.Add(new IndexBlock(Log, 0, 5, [new(0, 0, 5)]));

        Assert.Equal(new TranslatedOffset(expected, IsExact: true), lookup.Result(isSourceEnd));
    }

    [Theory]
    [InlineData(5L, true, 10, true)]
    [InlineData(101L, true, 40, false)]
    [InlineData(30L, false, 40, false)]
    [InlineData(50L, false, 50, false)]
    public void A_translation_stays_within_the_remote_log(long indexed, bool isExact, long expected, bool staysExact) =>
        Assert.Equal(new TranslatedOffset(expected, staysExact), OffsetTranslator.Choose(new(indexed, isExact), [40, null, 200], logStart: 10, logEnd: 100));

    [Fact]
    public void Offset_syncs_are_thinned_without_losing_the_oldest_or_the_latest()
    {
        var history = new OffsetSyncHistory();
        for (var offset = 100L; offset <= 1_000_000; offset += 100)
            history.Add(new OffsetSync(Log.Partition, offset, offset + 7));

        Assert.Equal([null, 107, 108, 1_000_008], new long[] { 99, 100, 150, 2_000_000 }.Select(history.LowerBound));
    }

    [Theory]
    [InlineData(true, 50L, null, null)]
    [InlineData(true, 101L, null, 10L)]
    [InlineData(true, 101L, 80L, 80L)]
    [InlineData(false, 101L, 80L, 10L)]
    public void A_truncated_source_log_resumes_where_nothing_can_be_skipped(bool hasIds, long position, long? divergent, long? expected)
    {
        var id = hasIds ? Log.SourceId : Uuid.Zero;
        Assert.Equal(expected, LogBreak.Diagnose(Log.Partition, new(position, divergent), id, logStart: 10, logEnd: 100)?.ResumeAt);
    }

    private sealed class Writer(int next, RunRecorder runs)
    {
        public int Next { get; set; } = next;

        public RunRecorder Runs => runs;
    }
}
