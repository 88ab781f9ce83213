using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Membership.ServerSide;

/// <summary>The subscription to send in a heartbeat.</summary>
/// <param name="Topics">Topics by name, in order.</param>
/// <param name="Pattern">A pattern that the coordinator resolves; null for none.</param>
internal readonly record struct HeartbeatSubscription(IReadOnlyList<string> Topics, string? Pattern);

/// <summary>Builds ConsumerGroupHeartbeat requests (KIP-848).</summary>
internal sealed class HeartbeatState(ConsumerOptions options) : IHeartbeatBuilder
{
    private int _rebalanceTimeoutMs = -1;
    private IReadOnlyList<string>? _topics;
    private string? _pattern;
    private string? _serverAssignor;
    private LocalAssignment? _assignment;

    private const short LowestVersionOfPatterns = 1;

    private const string ProtocolNotSupported =
        "The cluster does not support the new CONSUMER group protocol. "
        + "Set group.protocol=classic on the consumer configs to revert to the CLASSIC protocol until the cluster is upgraded.";

    private const string PatternNotSupported =
        "The cluster does not support regular expressions resolution on ConsumerGroupHeartbeat API version 0. "
        + "It must be upgraded to use ConsumerGroupHeartbeat API version >= 1 to allow to subscribe to a SubscriptionPattern.";

    public void Reset() => (_rebalanceTimeoutMs, _topics, _pattern, _serverAssignor, _assignment) = (-1, null, null, null, null);

    public Heartbeat Build(ConsumerMembershipManager member, HeartbeatSubscription subscription)
    {
        var request = BuildRequest(member, subscription);
        return new Heartbeat(request.TopicPartitions is not null, async (connection, stop) =>
        {
            if (!connection.Versions.Supports(ApiKey.ConsumerGroupHeartbeat))
                throw new UnsupportedVersionException(ProtocolNotSupported);
            if (subscription.Pattern is not null && !connection.Versions.Supports(ApiKey.ConsumerGroupHeartbeat, LowestVersionOfPatterns))
                throw new UnsupportedVersionException(PatternNotSupported);
            var response = await connection.SendAsync(request, connection.Versions.Choose(ApiKey.ConsumerGroupHeartbeat), stop);
            var message = response.ErrorCode == ErrorCode.UnsupportedVersion ? ProtocolNotSupported : response.ErrorMessage;
            return new HeartbeatResult(
                response.ErrorCode,
                message,
                response.MemberEpoch,
                response.HeartbeatIntervalMs,
                response.Assignment is { } assignment ? LocalAssignment.Read(assignment) : null
            );
        });
    }

    public ConsumerGroupHeartbeatRequest BuildRequest(ConsumerMembershipManager member, HeartbeatSubscription subscription)
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = options.GroupId!,
            MemberId = member.MemberId,
            MemberEpoch = member.MemberEpoch,
            InstanceId = options.GroupInstanceId,
        };
        if (member.State is MemberState.Leaving)
            return request;
        var all = member.State is MemberState.Joining;
        var rebalanceTimeoutMs = (int)options.MaxPollInterval.TotalMilliseconds;
        if (all || _rebalanceTimeoutMs != rebalanceTimeoutMs)
            request.RebalanceTimeoutMs = _rebalanceTimeoutMs = rebalanceTimeoutMs;
        if (all || _topics is null || !_topics.SequenceEqual(subscription.Topics))
        {
            request.SubscribedTopicNames = [.. subscription.Topics];
            _topics = subscription.Topics;
        }

        // An empty string clears the pattern.
        if ((all && subscription.Pattern is not null) || _pattern != subscription.Pattern)
        {
            request.SubscribedTopicRegex = subscription.Pattern ?? "";
            _pattern = subscription.Pattern;
        }

        if (options.GroupRemoteAssignor is { } assignor && (all || _serverAssignor != assignor))
            request.ServerAssignor = _serverAssignor = assignor;
        if (all || !member.Current.Equals(_assignment))
        {
            request.TopicPartitions =
            [
                .. member.Current.Partitions.Select(static topic => new ConsumerGroupHeartbeatRequest.TopicPartitionsData
                {
                    TopicId = topic.Key,
                    Partitions = [.. topic.Value.Order()],
                }),
            ];
            _assignment = member.Current;
        }

        if (all && options.ClientRack.Length > 0)
            request.RackId = options.ClientRack;
        return request;
    }
}
