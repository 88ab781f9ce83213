using Barnabas.Protocol;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.Groups;

/// <summary>
/// Chooses the group protocol of a stream thread. The default is classic, as in Java, because a streams group (KIP-1071) rejects a changed topology even when
/// it is empty. However, the thread joins an existing streams group if that group has members and accepts the topology, so that a rolling restart works. Not
/// thread-safe.
/// </summary>
internal sealed class ProtocolChoice(StreamsInstance instance)
{
    private readonly bool _maySwitch = instance.Options.GroupProtocol is null && !instance.RequiresClassic;

    public bool IsClassic { get; private set; } = instance.Options.GroupProtocol != StreamsGroupProtocol.Streams;

    /// <summary>Whether the coordinator rejected the member because its streams group has another topology. No error code is specific to this.</summary>
    public static bool IsTopologyRejected(KafkaException error) =>
        error.ErrorCode == ErrorCode.InvalidRequest && error.Message.Contains("Topology updates", StringComparison.OrdinalIgnoreCase);

    /// <summary>Selects the protocol for the next attempt to join.</summary>
    /// <returns>Whether the error means that the group has members that this one cannot join.</returns>
    public bool OnFailure(KafkaException error)
    {
        var isOccupied =
            error.ErrorCode is ErrorCode.GroupIdNotFound or ErrorCode.InconsistentGroupProtocol
            || _maySwitch && !IsClassic && (error.ErrorCode == ErrorCode.UnsupportedVersion || IsTopologyRejected(error));
        if (isOccupied && _maySwitch)
            IsClassic = !IsClassic || error.ErrorCode != ErrorCode.InconsistentGroupProtocol;
        return isOccupied;
    }
}
