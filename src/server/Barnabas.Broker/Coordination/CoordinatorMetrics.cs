using Barnabas.Broker.Telemetry;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Sharing;
using Barnabas.Coordination.Transactions;

namespace Barnabas.Broker.Coordination;

/// <summary>Reports the load state of the partitions of this broker's coordinators. Thread-safe.</summary>
internal sealed class CoordinatorMetrics(GroupCoordinatorService groups, TransactionCoordinatorService transactions, ShareCoordinatorService shares)
{
    public IEnumerable<MetricSample> Read() =>
        [.. Of("group", groups.Statistics), .. Of("transaction", transactions.Statistics), .. Of("share", shares.Statistics)];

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
