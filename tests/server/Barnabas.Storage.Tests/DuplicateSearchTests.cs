using Barnabas.Protocol;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class DuplicateSearchTests
{
    [Theory]
    [InlineData(9000, 1000, 1, 0)]
    [InlineData(0, 900_000, 1, 2)]
    [InlineData(0, 1, 6000, 1)]
    [InlineData(0, 10, 1, 700)]
    public void All_batches_in_flight_are_duplicates_after_a_restart(int batchesBefore, int recordBytes, int recordsPerBatch, int batchesBetween)
    {
        using var fixture = new StorageFixture();
        var config = new LogConfig { SegmentBytes = 2_000_000 };
        var values = Enumerable.Repeat(new string('x', recordBytes), recordsPerBatch).ToArray();
        var (other, now) = (Batches.Of(values), fixture.Time.GetUtcNow().ToUnixTimeMilliseconds());
        List<long> offsets = [];
        using (var first = fixture.Open(config))
        {
            AppendOthers(first, batchesBefore);
            for (var number = 0; number < 5; number++)
            {
                offsets.Add(first.AppendAsLeader(InFlight(number), 0).FirstOffset);
                AppendOthers(first, batchesBetween);
            }

            first.Close();
        }

        using var log = fixture.Open(config, new LogOpenOptions { HadCleanShutdown = true });
        for (var number = 0; number < 5; number++)
        {
            var retried = log.AppendAsLeader(InFlight(number), 0);
            Assert.Equal((true, offsets[number]), (retried.IsDuplicate, retried.FirstOffset));
        }

        var neverSent = Batches.Idempotent(7, 0, recordsPerBatch, transactional: false, now, [.. values, "more"]);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Assert.Throws<KafkaException>(() => log.AppendAsLeader(neverSent, 0)).ErrorCode);

        Memory<byte> InFlight(int number) => Batches.Idempotent(7, 0, number * recordsPerBatch, transactional: false, now, values);

        void AppendOthers(UnifiedLog to, int count)
        {
            for (var i = 0; i < count; i++)
                to.AppendAsLeader(other.ToArray(), 0);
        }
    }
}
