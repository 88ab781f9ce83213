using Barnabas.Coordination.Tests.Support;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Tests.Transactions;

public sealed class FencingTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_new_producer_fences_the_previous_one(short version)
    {
        var harness = new TransactionHarness(version);
        var old = harness.Init();
        var fresh = harness.Init();
        Assert.Equal((old.ProducerId, old.ProducerEpoch + 1), (fresh.ProducerId, fresh.ProducerEpoch));
        Assert.Equal(ErrorCode.ProducerFenced, harness.Add(old));
        Assert.Equal(ErrorCode.ProducerFenced, harness.End(old).Error);
        Assert.Equal(ErrorCode.None, harness.Add(fresh));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void InitProducerId_aborts_an_open_transaction_and_must_be_retried(short version)
    {
        var harness = new TransactionHarness(version);
        var old = harness.Init();
        harness.Add(old);
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.Init().Error);
        Assert.Equal(TransactionState.PrepareAbort, harness["x"].State);
        Assert.Equal((false, (short)1), (harness.Markers.Peek().IsCommit, harness.Markers.Peek().ProducerEpoch));
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.Init().Error);
        Assert.Single(harness.Markers);
        harness.CompleteMarkers();
        Assert.Equal(2, harness.Init().ProducerEpoch);
    }

    [Fact]
    public void InitProducerId_with_an_expected_epoch_bumps_it_once_and_is_idempotent()
    {
        var harness = new TransactionHarness(0);
        var producer = harness.Init();
        var next = harness.Init(expected: TransactionHarness.Of(producer));
        Assert.Equal(1, next.ProducerEpoch);
        Assert.Equal(1, harness.Init(expected: TransactionHarness.Of(producer)).ProducerEpoch);
        Assert.Equal(2, harness.Init(expected: TransactionHarness.Of(next)).ProducerEpoch);
        Assert.Equal(ErrorCode.ProducerFenced, harness.Init(expected: TransactionHarness.Of(producer)).Error);
        Assert.Equal(ErrorCode.ProducerFenced, harness.Init(expected: new ProducerIdAndEpoch(99, 0)).Error);
    }

    [Fact]
    public void A_future_producer_epoch_returns_ProducerFenced_normally_and_NotCoordinator_after_leadership_is_lost()
    {
        var harness = new TransactionHarness();
        var newer = harness.Init() with { ProducerEpoch = 5 };
        var before = harness["x"];
        Assert.Equal(ErrorCode.ProducerFenced, harness.Add(newer));
        Assert.Equal(before, harness["x"]);

        harness.AppendError = ErrorCode.NotCoordinator;
        Assert.Equal(ErrorCode.NotCoordinator, harness.Add(newer));
    }

    [Fact]
    public void A_recovering_producer_is_fenced_if_a_new_producer_initialized_in_between()
    {
        var harness = new TransactionHarness(0);
        var producer = harness.Init();
        harness.Init(expected: TransactionHarness.Of(producer));
        harness.Init();
        Assert.Equal(ErrorCode.ProducerFenced, harness.Init(expected: TransactionHarness.Of(producer)).Error);
    }

    [Fact]
    public void InitProducerId_with_an_expected_producer_id_and_epoch_succeeds_for_an_unknown_transactional_id()
    {
        var harness = new TransactionHarness();
        Assert.Equal(ErrorCode.None, harness.Init(expected: new ProducerIdAndEpoch(5, 3)).Error);
    }

    [Fact]
    public void InitProducerId_assigns_a_new_producer_id_when_the_epoch_is_exhausted()
    {
        var harness = new TransactionHarness(0);
        var producer = harness.Init();
        harness.SetEpoch(producer, short.MaxValue - 1);
        var last = producer with { ProducerEpoch = short.MaxValue - 1 };
        var next = harness.Init(expected: TransactionHarness.Of(last));
        Assert.Equal(new ProducerAnswer(ErrorCode.None, 1001, 0), next);
        // A retry after a lost response returns the same producer id and epoch.
        Assert.Equal(next, harness.Init(expected: TransactionHarness.Of(last)));
    }

    [Fact]
    public void EndTxn_in_version_2_rotates_the_producer_id_when_the_epoch_is_exhausted()
    {
        var harness = new TransactionHarness();
        var producer = harness.Init();
        harness.SetEpoch(producer, short.MaxValue - 1);
        var last = producer with { ProducerEpoch = short.MaxValue - 1 };
        harness.Add(last);
        var next = harness.End(last);
        Assert.Equal(new ProducerAnswer(ErrorCode.None, 1001, 0), next);
        Assert.Equal((producer.ProducerId, short.MaxValue), (harness.Markers.Peek().ProducerId, harness.Markers.Peek().ProducerEpoch));
        harness.CompleteMarkers();
        Assert.Equal(next, harness.End(last));
        Assert.Equal(ErrorCode.None, harness.Add(next));
    }

    [Fact]
    public void Fencing_bumps_the_epoch_only_once_despite_failed_writes()
    {
        var harness = new TransactionHarness(0);
        harness.Add(harness.Init());
        harness.AppendError = ErrorCode.NotEnoughReplicas;
        Assert.Equal(ErrorCode.NotEnoughReplicas, harness.Init().Error);
        Assert.Equal(ErrorCode.NotEnoughReplicas, harness.Init().Error);
        harness.AppendError = null;
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.Init().Error);
        Assert.Equal(1, harness["x"].ProducerEpoch);
    }
}
