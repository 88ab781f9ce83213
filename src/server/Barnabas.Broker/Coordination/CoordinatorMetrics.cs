using Barnabas.Broker.Telemetry;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Sharing;
using Barnabas.Coordination.Transactions;

namespace Barnabas.Broker.Coordination;

/// <summary>Reports the load state and the memory use of this broker's coordinators. Thread-safe.</summary>
internal sealed class CoordinatorMetrics(GroupCoordinatorService groups, TransactionCoordinatorService transactions, ShareCoordinatorService shares)
{
    public IEnumerable<MetricSample> Read() =>
        [
            .. Of("group", groups.Statistics),
            .. Of("transaction", transactions.Statistics),
            .. Of("share", shares.Statistics),
            .. OfMemory([("group", groups.Budget), ("transaction", transactions.Budget), ("share", shares.Budget)]),
        ];

    private static IEnumerable<MetricSample> OfMemory((string Name, CoordinatorBudget Budget)[] coordinators)
    {
        const string prefix = "barnabas_coordinator_state";
        yield return MetricSample.Gauge($"{prefix}_max_bytes", "The memory limit for the state of all coordinators.", coordinators[0].Budget.Node.LimitBytes);
        foreach (var (name, budget) in coordinators)
            yield return MetricSample.Gauge($"{prefix}_bytes", "The estimated memory of a coordinator's state.", budget.UsedBytes, ("coordinator", name));
        foreach (var (name, budget) in coordinators)
            yield return MetricSample.Counter($"{prefix}_rejections_total", "Requests rejected at the memory limit.", budget.Rejections, ("coordinator", name));
    }

    private static IEnumerable<MetricSample> Of(string coordinator, CoordinatorStatistics statistics)
    {
        const string help = "Partitions of the coordinator's topic that this broker leads, by load state.";
        var prefix = $"kafka_server_{coordinator}_coordinator_metrics";
        yield return MetricSample.Gauge($"{prefix}_num_partitions", help, statistics.LoadingPartitions, ("state", "loading"));
        yield return MetricSample.Gauge($"{prefix}_num_partitions", help, statistics.ActivePartitions, ("state", "active"));
        yield return MetricSample.Gauge($"{prefix}_num_partitions", help, statistics.FailedPartitions, ("state", "failed"));
        yield return MetricSample.Counter($"{prefix}_partition_load_failures_total", "Failed attempts to load a partition.", statistics.LoadFailures);
    }
}
