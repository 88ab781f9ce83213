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

    /// <summary>Whether the controller responds but has no metadata quorum, as in a ZooKeeper cluster.</summary>
    public bool IsWithoutKRaft => Quorum is null && Reassignments is not null;

    public static async Task<ControllerSample> ReadAsync(AdminClient admin, TimeProvider time, CancellationToken stop)
    {
        QuorumState? quorum = null;
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            try
            {
                quorum ??= await ReadQuorumAsync(admin, time, stop);
                return new(quorum, IsUnreachable: false) { Reassignments = await admin.ListPartitionReassignmentsAsync(null, RequestTimeout, stop) };
            }
            catch (KafkaException error) when (error.ErrorCode is ErrorCode.RequestTimedOut or ErrorCode.BrokerNotAvailable)
            {
                admin.Cluster.Metadata.RequestUpdate();
            }
            catch (KafkaException)
            {
                // Usually a missing ACL. The overview reports that some checks could not run.
                return new(quorum, IsUnreachable: false);
            }
        }
        return new(quorum, IsUnreachable: quorum is null);
    }

    private static async Task<QuorumState?> ReadQuorumAsync(AdminClient admin, TimeProvider time, CancellationToken stop)
    {
        try
        {
            return await new QuorumReader(admin, time, RequestTimeout).ReadAsync(await admin.DescribeMetadataQuorumAsync(RequestTimeout, stop), stop);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            return null;
        }
    }
}
