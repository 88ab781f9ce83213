using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Registry.State;

namespace Barnabas.Registry.Store;

/// <summary>Rejects writes that would be unsafe, or that no retry can complete. Not thread-safe, except for <see cref="MirrorChecks"/>.</summary>
internal sealed class WriteGuard(StoreOptions options, RegistryState state, AdminClient admin, MirrorDetector mirrors)
{
    // Confluent's registry and Karapace elect their writer in a group of this protocol type. Transactions cannot fence them.
    private const string ElectionProtocol = "sr";

    private string? _mirrorSource;
    private int _mirrorChecks;

    public int MirrorChecks => Volatile.Read(ref _mirrorChecks);

    public async Task CheckAsync(IReadOnlyList<RegistryRecord> records, CancellationToken cancellationToken)
    {
        if (!options.MayWrite)
            throw RegistryException.NoWriter("This instance is read-only, because leader.eligibility is false. Send writes to another instance.");
        if (state.Size >= options.MaxBytes && records.Any(AddsData))
            throw RegistryException.NotPermitted(
                $"The registry is full: its limit is {options.MaxBytes} bytes. Delete schemas permanently, or raise the memory limit, "
                    + $"or {StoreOptions.MaxBytesKey} if it is set."
            );
        var group = (await admin.DescribeClassicGroupsAsync([options.GroupId], cancellationToken: cancellationToken))[options.GroupId];
        if (group.Error?.ErrorCode != ErrorCode.GroupIdNotFound && group.Value is { ProtocolType: ElectionProtocol, Members: [var member, ..] })
        {
            throw RegistryException.NoWriter(
                $"Another schema registry is running at {member.Host} in the group '{options.GroupId}'. This instance is read-only until it stops, "
                    + $"because both could assign the same ID. If it does not use the topic {options.Topic}, change schema.registry.group.id."
            );
        }
    }

    /// <summary>Queued writes share one detection, so that producers that keep retrying cannot delay a promotion.</summary>
    /// <param name="checksAtArrival">The value of <see cref="MirrorChecks"/> when the write was queued.</param>
    /// <param name="cancellationToken">Cancels the detection.</param>
    public async Task RequireNoMirrorAsync(int checksAtArrival, CancellationToken cancellationToken)
    {
        if (_mirrorSource is null || MirrorChecks == checksAtArrival)
        {
            _mirrorSource = await mirrors.FindSourceAsync(cancellationToken);
            Interlocked.Increment(ref _mirrorChecks);
        }
        if (_mirrorSource is { } source)
            throw Standby($"is mirrored from '{source}'");
    }

    public RegistryException Standby(string reason) =>
        RegistryException.NoWriter(
            $"This registry is a standby, because the topic {options.Topic} {reason}. Send writes to the primary registry. "
                + "After a failover or a migration, stop mirroring the topic, and send POST /promote to this registry."
        );

    public void ThrowIfPermanent(KafkaException error)
    {
        switch (error.ErrorCode)
        {
            case ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge:
                throw RegistryException.TooLarge($"The schema is too large for max.message.bytes of the topic {options.Topic}: {error.Message}");
            case ErrorCode.TopicAuthorizationFailed:
                throw Denied($"Write on the topic {options.Topic}");
            case ErrorCode.GroupAuthorizationFailed:
                throw Denied($"Describe on the group {options.GroupId}");
            case ErrorCode.TransactionalIdAuthorizationFailed:
                throw Denied($"Write on the transactional ID {options.Producer.TransactionalId}");
            case ErrorCode.SaslAuthenticationFailed or ErrorCode.ClusterAuthorizationFailed or ErrorCode.UnsupportedVersion:
                throw RegistryException.StoreFailed($"Cannot write to the topic {options.Topic}: {error.Message}", error);
        }

        RegistryException Denied(string acl) => RegistryException.StoreFailed($"The registry's Kafka principal needs the ACL {acl}.", error);
    }

    private static bool AddsData(RegistryRecord record) =>
        record is SchemaRecord { Value.IsDeleted: false } or ConfigRecord { Value: not null } or ModeRecord { Value: not null };
}
