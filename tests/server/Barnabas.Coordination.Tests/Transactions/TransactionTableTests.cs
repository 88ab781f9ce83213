using Barnabas.Coordination.Tests.Support;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Tests.Transactions;

/// <summary>Sends every request with every producer identity to a shard in every state, also at the rollover of the producer id.</summary>
public sealed class TransactionTableTests
{
    // One column per request, and in it one response per identity: current, previous, fenced, unknown.
    // . NONE   c CONCURRENT_TRANSACTIONS   f PRODUCER_FENCED   m INVALID_PRODUCER_ID_MAPPING   s INVALID_TXN_STATE   a TRANSACTION_ABORTABLE
    private const string Expected = """
                       Init Rein Add  Veri Com1 Abo1 Com2 Abo2
        Empty          .... ..ff .ffm affm sffm sffm cffm .ffm
        Ongoing        cccc cfff .ffm .ffm .ffm .ffm .ffm .ffm
        PrepareCommit  cccc cccc cccc cccc cccc cccc cccc cccc
        PrepareAbort   cccc cccc cccc cccc cccc cccc cccc cccc
        CompleteCommit .... ..ff .ffm affm .ffm sffm c.fm .sfm
        CompleteAbort  .... ..ff .ffm affm sffm .ffm cffm ..fm
        Dead           .... .... mmmm mmmm mmmm mmmm mmmm mmmm
        """;

    private static readonly Dictionary<char, ErrorCode> s_codes = new()
    {
        ['.'] = ErrorCode.None,
        ['c'] = ErrorCode.ConcurrentTransactions,
        ['f'] = ErrorCode.ProducerFenced,
        ['m'] = ErrorCode.InvalidProducerIdMapping,
        ['s'] = ErrorCode.InvalidTxnState,
        ['a'] = ErrorCode.TransactionAbortable,
    };

    [Theory]
    [InlineData(5)]
    [InlineData(short.MaxValue - 2)]
    [InlineData(short.MaxValue - 1)]
    public void Each_response_follows_the_table(short previousEpoch)
    {
        foreach (var (state, request, identity, expected) in Cells())
        {
            var (harness, producer) = Arrange(state, identity, previousEpoch);
            // Once a transaction has begun, the coordinator no longer knows the previous producer id.
            var isForgotten = previousEpoch == short.MaxValue - 1 && state == TransactionState.Ongoing && identity == ProducerIdentity.Previous;
            var error = isForgotten && request > TransactionRequest.Reinitialize ? ErrorCode.InvalidProducerIdMapping : expected;
            Assert.Equal((state, request, identity, error), (state, request, identity, Send(harness, request, producer)));
        }
    }

    [Fact]
    public void A_coordinator_that_cannot_write_returns_no_fatal_error_and_a_rejection_changes_nothing()
    {
        foreach (var (state, request, identity, _) in Cells().Where(cell => cell.Error is not (ErrorCode.None or ErrorCode.ConcurrentTransactions)))
        {
            var (harness, producer) = Arrange(state, identity, previousEpoch: 5);
            var before = harness.Shard.Transactions.GetValueOrDefault("x");
            Send(harness, request, producer);
            Assert.Equal(before, harness.Shard.Transactions.GetValueOrDefault("x"));
            harness.IsCommitLate = true;
            Assert.Equal((state, request, identity, ErrorCode.RequestTimedOut), (state, request, identity, Send(harness, request, producer)));
        }
    }

    [Theory]
    [InlineData(false, ErrorCode.InvalidTxnState)]
    [InlineData(true, ErrorCode.RequestTimedOut)]
    public void The_retry_of_an_empty_commit_is_rejected_only_by_a_coordinator_that_can_write(bool isCommitLate, ErrorCode expected)
    {
        foreach (var state in new[] { TransactionState.Empty, TransactionState.CompleteCommit, TransactionState.CompleteAbort })
        {
            var (harness, producer) = Arrange(state, ProducerIdentity.Current, previousEpoch: 5);
            var before = harness["x"];
            Assert.Equal((state, ErrorCode.ConcurrentTransactions), (state, Send(harness, TransactionRequest.CommitV2, producer)));
            harness.IsCommitLate = isCommitLate;
            Assert.Equal((state, expected), (state, Send(harness, TransactionRequest.CommitV2, producer)));
            Assert.Equal(before, harness["x"]);
        }
    }

    private static IEnumerable<(TransactionState State, TransactionRequest Request, ProducerIdentity Identity, ErrorCode Error)> Cells() =>
        from row in Expected.Split('\n').Skip(1).Select(line => line.Trim().Split(' ', StringSplitOptions.RemoveEmptyEntries))
        from request in Enum.GetValues<TransactionRequest>()
        from identity in Enum.GetValues<ProducerIdentity>()
        select (Enum.Parse<TransactionState>(row[0]), request, identity, s_codes[row[1 + (int)request][(int)identity]]);

    private static (TransactionHarness Harness, ProducerAnswer Producer) Arrange(TransactionState state, ProducerIdentity identity, short previousEpoch)
    {
        var harness = new TransactionHarness();
        var previous = harness.Init() with { ProducerEpoch = previousEpoch };
        harness.SetEpoch(previous, previousEpoch);
        ProducerAnswer current;
        if (state is TransactionState.Empty or TransactionState.Ongoing)
        {
            current = harness.Init(expected: TransactionHarness.Of(previous));
            if (state == TransactionState.Ongoing)
                harness.Add(current);
        }
        else
        {
            harness.Add(previous);
            current = harness.End(previous, isCommit: state is TransactionState.PrepareCommit or TransactionState.CompleteCommit);
            if (!state.IsPrepared())
                harness.CompleteMarkers();
        }

        if (state == TransactionState.Dead)
            harness = new TransactionHarness();
        else
            Assert.Equal(state, harness["x"].State);
        return (
            harness,
            identity switch
            {
                ProducerIdentity.Current => current,
                ProducerIdentity.Previous => previous,
                ProducerIdentity.Fenced => current with { ProducerEpoch = 100 },
                _ => current with { ProducerId = 7 },
            }
        );
    }

    private static ErrorCode Send(TransactionHarness harness, TransactionRequest request, ProducerAnswer producer) =>
        request switch
        {
            TransactionRequest.Initialize => harness.Init().Error,
            TransactionRequest.Reinitialize => harness.Init(expected: TransactionHarness.Of(producer)).Error,
            TransactionRequest.AddPartitions => harness.Add(producer),
            TransactionRequest.VerifyPartitions => harness.Verify(TransactionHarness.Of(producer))[0],
            TransactionRequest.CommitV1 => harness.End(producer, isCommit: true, clientVersion: 0).Error,
            TransactionRequest.AbortV1 => harness.End(producer, isCommit: false, clientVersion: 0).Error,
            TransactionRequest.CommitV2 => harness.End(producer, isCommit: true).Error,
            _ => harness.End(producer, isCommit: false).Error,
        };
}
