using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Rejects clients' changes that would make the metadata, and this node's own replicas, too large for this node's heap. A node that has run out of memory for
/// them cannot recover, because it replays them at every start. Only growth is rejected. Accessed only on the controller thread.
/// </summary>
internal sealed class MetadataBudget(ControllerState state)
{
    /// <summary>The estimated memory that a broker needs for one replica.</summary>
    internal const int ReplicaBytes = 6 * 1024;

    private const int RecordBytes = 320;
    private const int AclBytes = 850;

    // The controller and the metadata loader each hold a UTF-16 copy.
    private const int BytesPerCharacter = 4;

    // Beyond the limit, small changes other than topics have a reserve, so that an operator can still change a setting or grant a permission.
    private const int MaxSmallChangeBytes = 16 * 1024;
    private const int ReserveDivisor = 16;

    private (MetadataProvenance? Of, long Bytes) _measured;
    private int? _epoch;

    // The last measurement plus the growth since. Deletions are noticed by the next measurement.
    private long _upperBound;

    /// <summary>The default limit for this process.</summary>
    public static long MaxBytesOfProcess => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2;

    /// <summary>Returns the result if its records fit.</summary>
    /// <param name="result">The result of a client's request.</param>
    /// <param name="epoch">The leader epoch. If it has changed, another controller may have added metadata.</param>
    /// <exception cref="KafkaException">POLICY_VIOLATION.</exception>
    public ControllerResult<T> Admit<T>(ControllerResult<T> result, int? epoch)
    {
        var (growth, limit) = (result.Records.Sum(record => BytesOf(record.Record)), state.Options.MaxMetadataBytes);
        if (epoch != _epoch)
            (_epoch, _measured, _upperBound) = (epoch, default, long.MaxValue / 2);
        if (growth == 0)
            return result;
        if (growth <= MaxSmallChangeBytes && !result.Records.Any(record => record.Record is PartitionRecord))
            limit += limit / ReserveDivisor;
        if (_upperBound + growth > limit)
            _upperBound = Measure();
        if (_upperBound + growth > limit && !CreatesOnlyInternalTopics(result.Records))
        {
            throw new KafkaException(
                ErrorCode.PolicyViolation,
                $"Node {state.Options.NodeId} has too little memory for this change: partitions, configs, ACLs and credentials would take about "
                    + $"{_upperBound + growth} bytes, and the limit is {state.Options.MaxMetadataBytes}. Delete some, or give the node more memory."
            );
        }
        _upperBound += growth;
        return result;
    }

    private static bool CreatesOnlyInternalTopics(IReadOnlyList<VersionedRecord> records) =>
        records[0].Record is TopicRecord
        && records.All(record => record.Record is not TopicRecord { Name: not ("__consumer_offsets" or "__transaction_state" or "__share_group_state") });

    private static long BytesOf(int fixedBytes, long characters) => fixedBytes + (BytesPerCharacter * characters);

    private long Measure()
    {
        if (_measured.Of == state.Image.Provenance)
            return _measured.Bytes;
        var bytes = 0L;
        state.Image.Write(record => bytes += BytesOf(record.Record));
        _measured = (state.Image.Provenance, bytes);
        return bytes;
    }

    private long BytesOf(IMetadataRecord record) =>
        record switch
        {
            TopicRecord topic => BytesOf(4 * RecordBytes, topic.Name.Length),
            PartitionRecord partition => RecordBytes + (state.Options.Config.IsBroker && partition.Replicas.Contains(state.Options.NodeId) ? ReplicaBytes : 0),
            ConfigRecord { Value: { } value } config => BytesOf(RecordBytes, config.ResourceName.Length + config.Name.Length + value.Length),
            AccessControlEntryRecord acl => BytesOf(AclBytes, acl.ResourceName.Length + acl.Principal.Length + acl.Host.Length),
            ClientQuotaRecord { Remove: false } quota => BytesOf(4 * RecordBytes, 2 * quota.Entity.Sum(entity => entity.EntityName?.Length ?? 0)),
            UserScramCredentialRecord user => BytesOf(2 * RecordBytes, user.Name.Length + user.Salt.Length + user.StoredKey.Length + user.ServerKey.Length),
            DelegationTokenRecord token => BytesOf(2 * RecordBytes, token.Owner.Length + token.Renewers.Sum(renewer => 16L + renewer.Length)),
            _ => 0,
        };
}
