using System.Diagnostics;
using System.Threading.Channels;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Coordination.Tests.Transactions;

/// <summary>Tests recovery from unexpected failures while writing a prepared transaction's markers.</summary>
public sealed class MarkerRetryTests : IDisposable
{
    private readonly BreakingMarkers _markers = new();
    private readonly TransactionCoordinatorService _coordinator;

    public MarkerRetryTests()
    {
        _coordinator = new TransactionCoordinatorService(
            TransactionHarness.Config,
            new CoordinatorRuntimeOptions(-1, 5_000, 1_000, CompressionType.None),
            new MemoryLogs(),
            _markers,
            _ => ValueTask.FromResult(1L),
            () => 0,
            TimeProvider.System,
            new Random(1),
            TaskScheduler.Default,
            NullLogger.Instance
        );
        _coordinator.Start(MetadataImage.Empty, 1);
        _coordinator.OnElection(0, 1);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _coordinator.Dispose();

    [Fact]
    public async Task Marker_writes_are_retried_with_exponential_backoff_until_they_succeed()
    {
        _markers.FailuresLeft = 3;
        var clock = Stopwatch.StartNew();
        var producer = await CommitAsync();
        var adding = AddAsync(producer);
        for (var call = 0; call < 4; call++)
            Assert.Equal(1, (await _markers.NextAsync()).CoordinatorEpoch);
        Assert.InRange(clock.ElapsedMilliseconds, 100 + 200 + 400 - 10, long.MaxValue);

        // The request waits until the previous transaction is complete.
        Assert.Equal(ErrorCode.None, await adding);
    }

    [Fact]
    public async Task The_new_coordinator_resends_the_markers_after_a_failover()
    {
        _markers.FailuresLeft = 1;
        _markers.OnFailure = () => _coordinator.OnResignation(0, 2);
        await CommitAsync();
        Assert.Equal(1, (await _markers.NextAsync()).CoordinatorEpoch);
        _coordinator.OnElection(0, 3);
        Assert.Equal(3, (await _markers.NextAsync()).CoordinatorEpoch);
    }

    private async Task<ProducerAnswer> CommitAsync()
    {
        var producer = await RetryAsync(ErrorCode.CoordinatorLoadInProgress, () =>
            _coordinator.WriteAsync("x", (shard, fresh) => shard.InitProducerId(new InitProducerId("x", 60_000, false, null), fresh))
        );
        Assert.Equal(ErrorCode.None, await AddAsync(producer));
        Assert.Equal(
            ErrorCode.None,
            (await _coordinator.WriteAsync("x", (shard, fresh) => shard.End(new EndTransaction("x", TransactionHarness.Of(producer), true, 0), fresh))).Error
        );
        return producer;
    }

    private Task<ErrorCode> AddAsync(ProducerAnswer producer) =>
        _coordinator.AddPartitionsAsync("x", TransactionHarness.Of(producer), [TransactionHarness.Tp], 0, TransactionCoordinatorService.MaxClientWait, Token);

    private static async Task<T> RetryAsync<T>(ErrorCode retriable, Func<Task<T>> ask)
    {
        while (true)
        {
            Token.ThrowIfCancellationRequested();
            try
            {
                return await ask();
            }
            catch (KafkaException e) when (e.ErrorCode == retriable)
            {
                // Retry.
            }
        }
    }

    private sealed class BreakingMarkers : ITransactionMarkers
    {
        private readonly Channel<PreparedTransaction> _calls = Channel.CreateUnbounded<PreparedTransaction>();

        public int FailuresLeft { get; set; }

        public Action? OnFailure { get; set; }

        public ValueTask<PreparedTransaction> NextAsync() => _calls.Reader.ReadAsync(Token);

        public Task<bool> WriteAsync(PreparedTransaction transaction, CancellationToken cancellationToken)
        {
            Assert.True(_calls.Writer.TryWrite(transaction));
            if (FailuresLeft-- <= 0)
                return Task.FromResult(true);
            OnFailure?.Invoke();
            return Task.FromException<bool>(new InvalidOperationException("unexpected failure"));
        }
    }
}
