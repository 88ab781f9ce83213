using System.Collections.ObjectModel;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Placement;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Manages topics and partitions. This file has the shared helpers; topics, elections, reassignments and the broker lifecycle are in separate files. Accessed
/// only on the controller thread.
/// </summary>
internal sealed partial class ReplicationControlManager(
    ControllerState state,
    ConfigurationControlManager configuration,
    ClusterControlManager cluster,
    IReplicaPlacer placer,
    Random random,
    UncleanElectionWaits uncleanWaits
)
{
    /// <summary>The maximum number of elections per periodic run.</summary>
    internal const int MaxElectionsPerRun = 1000;

    private static readonly Uuid[] ReservedIds = [Uuid.Zero, Uuid.One, new(0, 2)];

    private readonly LogReports _reports = new(state);

    /// <summary>Creates a partition change builder. With default arguments, it only elects a leader if one is needed.</summary>
    private PartitionChangeBuilder Change(
        TopicImage topic,
        int index,
        PartitionRegistration partition,
        Func<int, bool> acceptable,
        Election? election = null,
        int[]? replicas = null,
        IReadOnlyDictionary<int, Uuid>? directories = null
    )
    {
        var minIsr = Math.Min(state.TopicConfigOf(topic.Name).GetInt("min.insync.replicas"), (replicas ?? partition.Replicas).Length);
        return new PartitionChangeBuilder(state, partition, topic.Id, index, acceptable, minIsr)
        {
            Election = election ?? IfUncleanIsEnabled(topic, Election.Unclean),
            Reports = _reports.Find(topic.Id, index, partition),
            Replicas = replicas ?? partition.Replicas,
            Directories = directories ?? ReadOnlyDictionary<int, Uuid>.Empty,
        };
    }

    private Election IfUncleanIsEnabled(TopicImage topic, Election unclean) =>
        state.TopicConfigOf(topic.Name).GetBoolean("unclean.leader.election.enable") ? unclean : Election.Online;

    /// <summary>Adds and returns the record of a change, or returns null if nothing changes.</summary>
    private PartitionChangeRecord? AddChange(RecordList records, PartitionChangeBuilder builder)
    {
        var record = builder.Build();
        if (builder.AwaitsReports)
            uncleanWaits.Begin(new(builder.TopicId, builder.Index, (record is null ? builder.Partition : builder.Partition.Merge(record)).LeaderEpoch));
        if (record is not null)
            records.Add(record, MetadataRules.PartitionVersion(state.MetadataVersion));
        return record;
    }

    private PartitionRegistration NewPartition(List<int> replicas, int[] isr) =>
        new()
        {
            Replicas = [.. replicas],
            Directories = [.. replicas.Select(state.DefaultDirectory)],
            Isr = isr,
            Leader = isr[0],
            LeaderEpoch = 0,
            PartitionEpoch = 0,
        };

    private int[] ActiveOf(List<int> replicas) => [.. replicas.Where(state.IsActive)];

    private void AddPartition(RecordList records, Uuid topicId, int index, PartitionRegistration partition) =>
        records.Add(partition.ToRecord(topicId, index, state.MetadataVersion), MetadataRules.PartitionVersion(state.MetadataVersion));

    /// <exception cref="KafkaException">The assignment is invalid (INVALID_REPLICA_ASSIGNMENT).</exception>
    private void ValidateManualAssignment(List<int> replicas, int? replicationFactor)
    {
        if (replicas.Count == 0)
            throw Invalid("The manual partition assignment includes an empty replica list.");
        int? previous = null;
        foreach (var id in replicas.Order())
        {
            if (state.Image.Cluster.Broker(id) is null)
            {
                throw Invalid($"The manual partition assignment includes broker {id}, but no such broker is registered.");
            }
            if (id == previous)
                throw Invalid($"The manual partition assignment includes the broker {id} more than once.");
            previous = id;
        }
        if (replicationFactor is { } expected && replicas.Count != expected)
        {
            throw Invalid(
                $"The manual partition assignment includes a partition with {replicas.Count} replica(s), but this is not "
                    + $"consistent with previous partitions, which have {expected} replica(s)."
            );
        }

        static KafkaException Invalid(string message) => new(ErrorCode.InvalidReplicaAssignment, message);
    }

    private Uuid NewTopicId()
    {
        while (true)
        {
            var id = Uuid.Random(random);
            if (!ReservedIds.Contains(id) && state.Image.Topics.Find(id) is null)
                return id;
        }
    }
}
