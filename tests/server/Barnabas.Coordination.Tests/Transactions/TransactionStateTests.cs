using Barnabas.Coordination.Tests.Support;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Tests.Transactions;

public sealed class TransactionStateTests
{
    private static readonly TopicPartition Tp1 = new("t", 1);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_transaction_moves_through_the_empty_ongoing_prepared_and_complete_states(short version)
    {
        var harness = new TransactionHarness(version);
        var producer = harness.Init();
        Assert.Equal(new ProducerAnswer(ErrorCode.None, 1000, 0), producer);
        Assert.Equal(TransactionState.Empty, harness["x"].State);

        Assert.Equal(ErrorCode.None, harness.Add(producer));
        Assert.Equal(TransactionState.Ongoing, harness["x"].State);
        Assert.Equal(harness.NowMs, harness["x"].StartMs);

        Assert.Equal(ErrorCode.None, harness.End(producer).Error);
        Assert.Equal(TransactionState.PrepareCommit, harness["x"].State);
        var markers = harness.Markers.Peek();
        Assert.Equal((true, 7, version == 2 ? (short)1 : (short)0), (markers.IsCommit, markers.CoordinatorEpoch, markers.ProducerEpoch));
        Assert.Equal([TransactionHarness.Tp], markers.Partitions);

        harness.CompleteMarkers();
        Assert.Equal(TransactionState.CompleteCommit, harness["x"].State);
        Assert.Empty(harness["x"].Partitions);
    }

    [Fact]
    public void Version_2_bumps_the_epoch_for_each_transaction()
    {
        var harness = new TransactionHarness();
        var producer = harness.Init();
        for (short epoch = 0; epoch < 5; epoch++)
        {
            Assert.Equal(epoch, producer.ProducerEpoch);
            Assert.Equal(ErrorCode.None, harness.Add(producer));
            producer = harness.End(producer, isCommit: epoch % 2 == 0);
            harness.CompleteMarkers();
        }
    }

    [Fact]
    public void AddPartitions_accumulates_partitions_and_writes_no_record_for_duplicates()
    {
        var harness = new TransactionHarness(0);
        var producer = harness.Init();
        harness.Add(producer);
        harness.Add(producer, Tp1);
        Assert.Equal(2, harness["x"].Partitions.Count);
        var written = harness.Log.Count;
        Assert.Equal(ErrorCode.None, harness.Add(producer, Tp1, TransactionHarness.Tp));
        Assert.Equal(written, harness.Log.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Abort_of_the_next_transaction_is_retriable_while_markers_are_pending(bool wasCommitted)
    {
        var harness = new TransactionHarness();
        var producer = harness.Init();
        harness.Add(producer);
        var next = harness.End(producer, isCommit: wasCommitted);

        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.End(next, isCommit: false).Error);
        harness.CompleteMarkers();
        Assert.Equal(ErrorCode.None, harness.End(next, isCommit: false).Error);
    }

    [Fact]
    public void Requests_fail_with_ConcurrentTransactions_while_markers_are_pending()
    {
        var harness = new TransactionHarness();
        var producer = harness.Init();
        harness.Add(producer);
        var next = harness.End(producer);
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.Add(next));
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.Init().Error);
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.End(producer).Error);
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.End(producer, isCommit: false).Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void EndTxn_before_version_2_rejects_an_empty_transaction(bool isCommit)
    {
        var harness = new TransactionHarness(1);
        Assert.Equal(ErrorCode.InvalidTxnState, harness.End(harness.Init(), isCommit).Error);
    }

    [Fact]
    public void EndTxn_before_version_2_accepts_a_retry_and_rejects_the_opposite_result()
    {
        var harness = new TransactionHarness(1);
        var producer = harness.Init();
        harness.Add(producer);
        harness.End(producer);
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.End(producer).Error);
        Assert.Equal(ErrorCode.ConcurrentTransactions, harness.End(producer, isCommit: false).Error);
        harness.CompleteMarkers();
        Assert.Equal(ErrorCode.None, harness.End(producer).Error);
        Assert.Equal(ErrorCode.InvalidTxnState, harness.End(producer, isCommit: false).Error);
    }

    [Theory]
    [InlineData(true, true, true, ErrorCode.None)]
    [InlineData(true, true, false, ErrorCode.InvalidTxnState)]
    [InlineData(true, false, true, ErrorCode.InvalidTxnState)]
    [InlineData(true, false, false, ErrorCode.None)]
    [InlineData(false, true, true, ErrorCode.ProducerFenced)]
    [InlineData(false, true, false, ErrorCode.None)]
    [InlineData(false, false, true, ErrorCode.InvalidTxnState)]
    [InlineData(false, false, false, ErrorCode.None)]
    public void EndTxn_in_version_2_uses_the_epoch_to_detect_retries(bool committed, bool isRetry, bool commits, ErrorCode expected)
    {
        var harness = new TransactionHarness();
        var producer = harness.Init();
        harness.Add(producer);
        var next = harness.End(producer, committed);
        harness.CompleteMarkers();

        var answer = harness.EndWithRetry(isRetry ? producer : next, commits);
        Assert.Equal(expected, answer.Error);
        if (expected != ErrorCode.None)
            return;
        Assert.Equal(isRetry ? next.ProducerEpoch : next.ProducerEpoch + 1, answer.ProducerEpoch);
        Assert.Equal(isRetry ? 0 : 1, harness.Markers.Count);
    }

    [Fact]
    public void With_version_2_a_commit_that_overtakes_the_first_batch_succeeds_when_it_is_retried()
    {
        var harness = new TransactionHarness();
        var producer = harness.Init();
        for (var transaction = 0; transaction < 3; transaction++)
        {
            Assert.Equal(ErrorCode.ConcurrentTransactions, harness.End(producer).Error);
            Assert.Equal(ErrorCode.None, harness.Add(producer));
            producer = harness.End(producer);
            Assert.Equal(ErrorCode.None, producer.Error);
            harness.CompleteMarkers();
        }
    }

    [Fact]
    public void With_version_2_an_empty_transaction_aborts_and_an_older_epoch_is_fenced()
    {
        var harness = new TransactionHarness();
        var first = harness.Init();
        var second = harness.Init();
        Assert.Equal(ErrorCode.ProducerFenced, harness.End(first, isCommit: false).Error);
        Assert.Equal(ErrorCode.InvalidTxnState, harness.EndWithRetry(second).Error);
        Assert.Equal(2, harness.End(second, isCommit: false).ProducerEpoch);
        Assert.Empty(harness.Markers.Peek().Partitions);
        harness.CompleteMarkers();
        Assert.Equal(TransactionState.CompleteAbort, harness["x"].State);
    }

    [Fact]
    public void VerifyPartitions_reports_which_partitions_belong_to_the_transaction()
    {
        var harness = new TransactionHarness(0);
        var producer = harness.Init();
        harness.Add(producer);
        Assert.Equal([ErrorCode.None, ErrorCode.TransactionAbortable], harness.Verify(TransactionHarness.Of(producer), "x", TransactionHarness.Tp, Tp1));
        Assert.Equal([ErrorCode.ProducerFenced], harness.Verify(new(producer.ProducerId, 9)));
        Assert.Equal([ErrorCode.InvalidProducerIdMapping], harness.Verify(new(5, 0)));
        Assert.Equal([ErrorCode.InvalidProducerIdMapping], harness.Verify(TransactionHarness.Of(producer), "nobody"));
        harness.End(producer);
        Assert.Equal([ErrorCode.ConcurrentTransactions], harness.Verify(TransactionHarness.Of(producer)));
    }

    [Fact]
    public void A_write_that_fails_changes_nothing_and_sends_no_marker()
    {
        var harness = new TransactionHarness();
        var producer = harness.Init();
        harness.Add(producer);
        harness.AppendError = ErrorCode.NotEnoughReplicas;
        Assert.Equal(ErrorCode.NotEnoughReplicas, harness.End(producer).Error);
        Assert.Equal(TransactionState.Ongoing, harness["x"].State);
        Assert.Equal(0, harness["x"].ProducerEpoch);
        Assert.Empty(harness.Markers);
        harness.AppendError = null;
        Assert.Equal(1, harness.End(producer).ProducerEpoch);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Markers_are_sent_if_the_prepare_record_commits_after_the_request_timed_out(bool isOfClient)
    {
        var harness = new TransactionHarness().Reload();
        var producer = harness.Init(timeoutMs: 5_000);
        harness.Add(producer);
        harness.IsCommitLate = true;
        if (isOfClient)
            Assert.Equal(ErrorCode.RequestTimedOut, harness.End(producer).Error);
        else
            harness.Advance(10_000);
        Assert.Equal(isOfClient ? TransactionState.PrepareCommit : TransactionState.PrepareAbort, harness["x"].State);
        harness.Advance(1);
        Assert.Empty(harness.Markers);

        harness.IsCommitLate = false;
        harness.Advance(1);
        Assert.Equal(isOfClient, Assert.Single(harness.Markers).IsCommit);
        harness.CompleteMarkers();
        Assert.True(harness["x"].State is TransactionState.CompleteCommit or TransactionState.CompleteAbort);
    }
}
