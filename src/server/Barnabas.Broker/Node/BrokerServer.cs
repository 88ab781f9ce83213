using Barnabas.Broker.Coordination;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Sharing;
using Barnabas.Broker.Telemetry;
using Barnabas.Coordination.Transactions;

namespace Barnabas.Broker.Node;

/// <summary>The running broker role of a node. <see cref="BrokerStartup"/> creates it, and the node's <see cref="ShutdownStack"/> stops it.</summary>
internal sealed class BrokerServer
{
    public required ReplicaManager Replicas { get; init; }

    /// <summary>The bound listeners. The owner starts accepting client connections.</summary>
    public required ListenerSet Listeners { get; init; }

    public required CoordinatorMonitor Coordinators { get; init; }

    public required NodeMetrics Metrics { get; init; }

    public required SharePartitionManager SharePartitions { get; init; }

    public required TransactionCoordinatorService Transactions { get; init; }

    /// <summary>Completes, with the reason, when the node cannot follow its metadata log or must stop because of failed log directories.</summary>
    public required Task<Exception> Failed { get; init; }
}
