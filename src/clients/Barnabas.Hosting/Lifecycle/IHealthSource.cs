namespace Barnabas.Hosting.Lifecycle;

/// <summary>
/// A component whose problems degrade its cluster's health check. A <see cref="WorkerService"/> registers itself; register other sources as singletons.
/// </summary>
internal interface IHealthSource
{
    /// <summary>Null if the component was not added through a cluster.</summary>
    ClusterSettings? Cluster { get; }

    /// <summary>Describes everything that keeps the component from making progress. Thread-safe.</summary>
    Task<IReadOnlyList<string>> DescribeProblemsAsync(CancellationToken cancellationToken);
}
