using Barnabas.Client.Admin;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The state that only the active controller reports.</summary>
/// <param name="Quorum">The metadata quorum, or null if it cannot be described.</param>
/// <param name="IsUnreachable">Whether no active controller responded.</param>
internal sealed record ControllerSample(QuorumState? Quorum, bool IsUnreachable)
{
    public static readonly ControllerSample Unknown = new(null, IsUnreachable: false);

    // The first attempt may be sent to a hung broker, or during an election.
    private const int Attempts = 2;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(4);

    /// <summary>The reassignments in progress, or null if they cannot be listed.</summary>
    public IReadOnlyDictionary<TopicPartition, PartitionReassignment>? Reassignments { get; init; }

    public static async Task<ControllerSample> ReadAsync(AdminClient admin, TimeProvider time, CancellationToken stop)
    {
        QuorumState? quorum = null;
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            try
            {
                quorum ??= await new QuorumReader(admin, time, RequestTimeout).ReadAsync(await admin.DescribeMetadataQuorumAsync(RequestTimeout, stop), stop);
                return new(quorum, IsUnreachable: false) { Reassignments = await admin.ListPartitionReassignmentsAsync(null, RequestTimeout, stop) };
            }
            catch (KafkaException error) when (error.ErrorCode is ErrorCode.RequestTimedOut or ErrorCode.BrokerNotAvailable)
            {
                admin.Cluster.Metadata.RequestUpdate();
            }
            catch (KafkaException)
            {
                // ZooKeeper clusters have no metadata quorum, and the user may not be authorized to describe it.
                return new(quorum, IsUnreachable: false);
            }
        }
        return new(quorum, IsUnreachable: quorum is null);
    }
}
