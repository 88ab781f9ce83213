using Barnabas.Protocol;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Tests that the log rejects transactions that the coordinator has not verified (KIP-890).</summary>
public sealed class TransactionVerificationTests : IDisposable
{
    private const long Producer = 5;
    private readonly StorageFixture _fixture = new();
    private readonly UnifiedLog _log;

    public TransactionVerificationTests()
    {
        _fixture.Services.Producers = new ProducerStateOptions(VerifiesTransactions: true);
        _log = _fixture.Open();
    }

    public void Dispose()
    {
        _log.Dispose();
        _fixture.Dispose();
    }

    [Fact]
    public void Only_the_first_batch_of_a_transaction_requires_a_verification_guard()
    {
        Assert.Equal(ErrorCode.InvalidTxnState, AssertRejected(epoch: 0, sequence: 0, guard: null));
        Append(epoch: 0, sequence: 0, Verify(epoch: 0));
        Append(epoch: 0, sequence: 1, guard: null);
    }

    [Fact]
    public void A_transaction_version_2_marker_does_not_invalidate_the_verification_guard_of_the_next_transaction()
    {
        Append(epoch: 0, sequence: 0, Verify(epoch: 0));
        var next = Verify(epoch: 1);
        End(epoch: 1, transactionVersion: 2);
        Append(epoch: 1, sequence: 0, next);
    }

    [Fact]
    public void A_marker_invalidates_the_verification_guard_of_the_transaction_that_it_ends()
    {
        var late = Verify(epoch: 0);
        End(epoch: 1, transactionVersion: 2);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, AssertRejected(epoch: 0, sequence: 0, Verify(epoch: 0)));
        Assert.Equal(ErrorCode.InvalidProducerEpoch, AssertRejected(epoch: 0, sequence: 0, late));
    }

    [Fact]
    public void A_marker_before_version_2_invalidates_any_pending_verification()
    {
        Append(epoch: 0, sequence: 0, Verify(epoch: 0, supportsEpochBump: false));
        End(epoch: 0, transactionVersion: 0);
        var late = Verify(epoch: 0, supportsEpochBump: false);
        End(epoch: 0, transactionVersion: 0);
        Assert.Equal(ErrorCode.InvalidTxnState, AssertRejected(epoch: 0, sequence: 1, late));
    }

    [Fact]
    public void A_late_retry_of_an_ended_transaction_does_not_reject_the_next_transaction()
    {
        Append(epoch: 0, sequence: 0, Verify(epoch: 0, supportsEpochBump: false));
        End(epoch: 0, transactionVersion: 0);
        Verify(epoch: 0, supportsEpochBump: false, sequence: 0);

        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, AssertRejected(epoch: 0, sequence: 2, Verify(epoch: 0, supportsEpochBump: false, sequence: 2)));
        Append(epoch: 0, sequence: 1, Verify(epoch: 0, supportsEpochBump: false, sequence: 1));
        Assert.Equal(3, _log.LogEndOffset);
    }

    [Fact]
    public void A_batch_of_an_unknown_producer_does_not_overtake_one_that_is_being_verified()
    {
        var guard = Verify(epoch: 0, supportsEpochBump: false, sequence: 7);

        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, AssertRejected(epoch: 0, sequence: 8, Verify(epoch: 0, supportsEpochBump: false, sequence: 8)));
        Append(epoch: 0, sequence: 7, guard);
    }

    private VerificationGuard? Verify(short epoch, bool supportsEpochBump = true, int sequence = 0) =>
        _log.MaybeStartTransactionVerification(Producer, sequence, epoch, supportsEpochBump);

    private void Append(short epoch, int sequence, VerificationGuard? guard) =>
        _log.AppendAsLeader(
            Batches.Idempotent(Producer, epoch, sequence, true, _fixture.Time.NowMs, "v"),
            0,
            AppendOrigin.Client,
            new TransactionAppend(guard)
        );

    private ErrorCode AssertRejected(short epoch, int sequence, VerificationGuard? guard) =>
        Assert.ThrowsAny<KafkaException>(() => Append(epoch, sequence, guard)).ErrorCode;

    private void End(short epoch, short transactionVersion) =>
        _log.AppendAsLeader(
            Batches.Marker(true, Producer, epoch, _fixture.Time.NowMs),
            0,
            AppendOrigin.Coordinator,
            new TransactionAppend(null, transactionVersion)
        );
}
