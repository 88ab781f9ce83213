namespace Barnabas.Tiering.Tests.Restore;

public sealed class CommittedReaderTests
{
    [Fact]
    public async Task Reading_ends_at_the_first_transaction_without_an_outcome_but_uses_the_markers_after_it()
    {
        using var log = new StoredLog();
        await log.UploadAsync(0, ". t1 t2 t3");
        await log.UploadAsync(4, ". a1 c2 .");

        var (values, reader) = await log.ReadAsync();

        Assert.Equal("0@0 2@0", values);
        Assert.Equal(((3L, 3L), 1L, 2L), (reader.OpenTransaction!.Value, reader.AbortedRecords, reader.LastOffset!.Value));
    }

    [Fact]
    public async Task A_marker_of_an_earlier_lineage_decides_nothing()
    {
        using var log = new StoredLog();
        await log.UploadAsync(0, "t1 t2 c1 a2");
        await log.UploadAsync(2, "a1 c2", new(0, 0), new(1, 2));

        Assert.Equal("1@0", (await log.ReadAsync()).Values);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(1000)]
    public async Task Random_transactions_in_overlapping_segments_match_read_committed(int maxTrackedBatches)
    {
        foreach (var seed in TestSeeds.Range(100))
        {
            var random = new Random(seed);
            var words = Enumerable.Range(0, 60).Select(_ => ".tttca"[random.Next(6)] is not '.' and var kind ? $"{kind}{random.Next(3)}" : ".").ToArray();
            using var log = new StoredLog(hasLocalLayout: seed % 2 == 0);
            for (var covered = 0; covered < words.Length; )
            {
                var start = Math.Max(0, covered - random.Next(3));
                covered = Math.Min(words.Length, covered + random.Next(1, 9));
                await log.UploadAsync(start, string.Join(' ', words[start..covered]));
            }

            var expected = words
                .Select(
                    (word, offset) =>
                        (
                            Offset: offset,
                            Outcome: word == "." ? 'c'
                            : word[0] == 't' ? MarkerAfter(offset)
                            : 'm'
                        )
                )
                .TakeWhile(record => record.Outcome != '?')
                .Where(record => record.Outcome == 'c')
                .Select(record => $"{record.Offset}@0");
            var (actual, _) = await log.ReadAsync(maxTrackedBatches: maxTrackedBatches);
            Assert.True(string.Join(' ', expected) == actual, $"Seed {seed}: read {actual} from {string.Join(' ', words)}");

            char MarkerAfter(int offset) => words.Skip(offset).FirstOrDefault(word => word is ['c' or 'a', var id] && id == words[offset][1])?[0] ?? '?';
        }
    }
}
