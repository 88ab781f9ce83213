using Barnabas.Client.Consumer;
using Barnabas.Client.Memory;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Threading;

namespace Barnabas.Testing.Tests;

public sealed class MemoryBudgetTests
{
    private const int MiB = 1024 * 1024;
    private const int Partitions = 3;

    private static readonly ConsumerOptions Defaults = new() { BootstrapServers = [] };

    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly MemoryBudget _budget = new(64 * MiB);

    [Fact]
    public async Task Tasks_share_what_requests_and_stored_data_leave()
    {
        var shares = Join(1);
        Assert.Equal(8 * MiB, shares[0].Bytes);
        shares.AddRange(Join(15));
        Assert.Equal(4 * MiB, shares[0].Bytes);
        _budget.SetStored(16 * MiB);
        using (await _budget.ClaimAsync(32 * MiB, TimeSpan.Zero, _time, default))
        {
            Assert.Equal(MiB, shares[0].Bytes);
            Assert.Null(await _budget.ClaimAsync(1, TimeSpan.Zero, _time, default));
        }

        shares.ForEach(share => share.Dispose());
        _budget.ShareWithBroker();
        Assert.Equal(32 * MiB, _budget.MaxClaimedBytes);
    }

    [Fact]
    public void A_share_lowers_only_the_default_fetch_sizes()
    {
        var (small, large) = (Join(64)[0], new MemoryBudget(4096L * MiB).Join(_time));
        var options = Defaults with { FetchMaxBytes = 8 * MiB };

        Assert.Equal(64 * 1024, options.Within(small, 8 * MiB).MaxPollBytes);
        Assert.Equal(8 * MiB, options.Within(large, 8 * MiB).MaxPollBytes);
        Assert.Equal(16 * MiB, options.Within(small, defaultFetchMaxBytes: MiB).FetchMemoryBytes);
        Assert.Equal(4 * MiB, (options with { MaxPartitionFetchBytes = 2 * MiB }).Within(small, 8 * MiB).FetchMemoryBytes);
    }

    [Fact]
    public void A_blocked_borrower_delays_large_loans_for_one_term_and_brief_ones_not_at_all()
    {
        var (shares, loans) = (Join(3), _budget.Loans);
        Assert.True(loans.TryBorrow(shares[0], 16 * MiB, isLarge: true));

        Assert.False(loans.TryBorrow(shares[1], 16 * MiB, isLarge: true));
        Assert.True(loans.TryBorrow(shares[2], 16 * MiB, isLarge: false));
        loans.Repay(shares[2]);
        Assert.False(loans.TryBorrow(shares[1], 16 * MiB, isLarge: true));
        _time.Advance(MemoryLoans.Term);
        Assert.True(loans.TryBorrow(shares[1], 16 * MiB, isLarge: true));
    }

    [Fact]
    public async Task A_producers_buffer_follows_its_share_but_admits_one_large_batch()
    {
        var memory = new BufferMemory(32 * MiB, Join(1)[0]);
        Assert.True(memory.TryReserve(2 * MiB));
        Join(31);

        var large = memory.ReserveAsync(5 * MiB, default);
        Assert.False(large.IsCompleted);
        memory.Release(2 * MiB);
        await large;
        Assert.False(memory.TryReserve(1));
    }

    // Every third consumer stops after its first poll, like a sink whose put hangs.
    [Theory]
    [InlineData(CompressionType.None, 1_000, 900_000)]
    [InlineData(CompressionType.None, 900_000, 900_000)]
    [InlineData(CompressionType.Lz4, 20_000, 4_000_000)]
    public Task Consumers_with_small_shares_read_every_record_within_the_budget(CompressionType compression, int recordBytes, int batchBytes)
    {
        var cluster = new SimulationOptions
        {
            HasFaults = false,
            Topics = new Dictionary<string, int> { ["orders"] = Partitions },
        };
        return Simulation.RunAsync(1, cluster, async simulation =>
        {
            var count = Partitions * batchBytes / recordBytes;
            var writing = new ProducerOptions
            {
                BootstrapServers = [simulation.BootstrapServers],
                BatchSizeBytes = batchBytes,
                MaxRequestSizeBytes = 2 * batchBytes,
                Linger = TimeSpan.FromSeconds(1),
                Compression = compression,
            };
            await using (var producer = new Producer<byte[]?, byte[]>(writing, environment: simulation.Environment))
            {
                for (var number = 0; number < count; number++)
                    await producer.EnqueueAsync(new("orders", null, new byte[recordBytes]) { Partition = number % Partitions });
            }

            var (budget, peakBytes) = (new MemoryBudget(16 * MiB), 0L);
            var reading = new ConsumerOptions { BootstrapServers = [simulation.BootstrapServers], AutoOffsetReset = OffsetReset.Earliest };
            List<Consumer<byte[]?, byte[]>> consumers =
            [
                .. Enumerable
                    .Range(0, 12)
                    .Select(_ => reading.Within(budget.Join(simulation.Environment.Time), reading.FetchMaxBytes))
                    .Select(options => new Consumer<byte[]?, byte[]>(options, environment: simulation.Environment)),
            ];

            await Task.WhenAll(consumers.Select((consumer, index) => ReadAsync(consumer, index % 3 == 0 ? 1 : count).Joined())).Joined();

            Assert.InRange(peakBytes, 1, budget.Bytes);
            foreach (var consumer in consumers)
                await consumer.DisposeAsync();

            async Task ReadAsync(Consumer<byte[]?, byte[]> consumer, int records)
            {
                consumer.Assign([.. Enumerable.Range(0, Partitions).Select(partition => new TopicPartition("orders", partition))]);
                for (var next = new long[Partitions]; next.Sum() < records; )
                {
                    foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(500)))
                        Assert.Equal(next[record.Partition]++, record.Offset);
                    peakBytes = Math.Max(peakBytes, consumers.Sum(other => other.HeldBytes));
                    await Task.Delay(TimeSpan.FromMilliseconds(20), simulation.Environment.Time);
                }
            }
        });
    }

    private List<MemoryShare> Join(int count) => [.. Enumerable.Range(0, count).Select(_ => _budget.Join(_time))];
}
