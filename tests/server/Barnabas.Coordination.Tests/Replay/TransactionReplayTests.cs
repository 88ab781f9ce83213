using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;
using static Barnabas.Coordination.Tests.Replay.ReplayCheck;

namespace Barnabas.Coordination.Tests.Replay;

public sealed class TransactionReplayTests
{
    [Fact]
    public void Every_compacted_form_of_the_log_gives_the_same_transactions_markers_and_responses() => ForEachSeed(40, seed =>
        {
            var random = new Random(seed);
            var version = (short)random.Next(3);
            using var live = new Workload(new CompactableLog(), version, 0);
            for (var steps = random.Next(20, 200); steps > 0; steps--)
            {
                live.Coordinator.Log.RejectsAppends = random.Next(20) == 0;
                live.Step(random);
            }

            using var reference = new Workload(live.Coordinator.Log.Copy(), version, live.Coordinator.ElapsedMs);
            AssertSameLines("live", live.State(), reference.State());
            var expected = Continue(reference);
            foreach (var (name, log) in live.Coordinator.Log.CompactedForms(random))
            {
                using var compacted = new Workload(log, version, live.Coordinator.ElapsedMs);
                AssertSameLines(name, expected, Continue(compacted));
            }

            List<string> Continue(Workload workload)
            {
                var next = new Random(seed);
                return [.. workload.State(), .. Enumerable.Range(0, 20).Select(_ => workload.Step(next)), .. workload.State()];
            }
        });

    private sealed class Workload : ITransactionEffects, IDisposable
    {
        private readonly Dictionary<string, PreparedTransaction> _markers = [];
        private readonly short _version;

        public Workload(CompactableLog log, short version, long elapsedMs)
        {
            _version = version;
            var config = TransactionHarness.Config with { TransactionalIdExpirationMs = 100_000 };
            Coordinator = new(log, new TransactionRecordSerde(), context => new(context, config, () => version, this), elapsedMs);
        }

        public LoadedShard<TransactionCoordinatorShard> Coordinator { get; }

        public void SendMarkers(TopicPartition shard, PreparedTransaction transaction) => _markers.Add(transaction.TransactionalId, transaction);

        public void CancelMarkers(TopicPartition shard) => _markers.Clear();

        public void AbortWithNewProducerId(TopicPartition shard, string transactionalId)
        {
            // The transaction stays open until a later step fences its producer.
        }

        public List<string> State() =>
            [
                .. Coordinator
                    .Shard.Transactions.Values.Select(metadata => $"{metadata.TransactionalId} {Format(TransactionRecords.Of(metadata, _version))}")
                    .Concat(
                        _markers.Values.Select(marker =>
                            $"marker {marker.TransactionalId} {marker.ProducerId} {marker.ProducerEpoch} {marker.IsCommit} {marker.Partitions.Count}"
                        )
                    )
                    .Order(StringComparer.Ordinal),
            ];

        public string Step(Random random)
        {
            var (id, action, freshId, flag) = (random.Pick("x", "y", "z"), random.Next(20), random.Next(), random.Next(2) == 0);
            var known = Coordinator.Shard.Transactions.GetValueOrDefault(id);
            var producer = new ProducerIdAndEpoch(known?.ProducerId ?? -1, known?.ProducerEpoch ?? -1);
            if (action == 0)
                Coordinator.Advance(random.Pick(15_000, 120_000));
            return Outcome(() =>
                action switch
                {
                    < 4 => $"{Coordinator.Write(shard => shard.InitProducerId(new(id, 10_000, false, flag ? producer : null), freshId))}",
                    < 10 => $"{Coordinator.Write(shard => shard.AddPartitions(id, producer, [new TopicPartition("t", action)], _version))}",
                    < 14 => $"{Coordinator.Write(shard => shard.End(new(id, producer, flag, _version), freshId))}",
                    14 when known is { State: TransactionState.Empty } => ExhaustEpoch(known),
                    _ => $"{_markers.ContainsKey(id) && Coordinator.Write(shard => shard.Complete(id, producer)) && _markers.Remove(id)}",
                }
            );
        }

        public void Dispose() => Coordinator.Dispose();

        private string ExhaustEpoch(TransactionMetadata metadata) =>
            Coordinator.Write(_ => new CoordinatorResult<string>(
                [TransactionRecords.Of(metadata with { ProducerEpoch = short.MaxValue - 1 }, _version)],
                "exhausted"
            ));
    }
}
