using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;

namespace Barnabas.Metadata.Controller;

/// <content>Dispatches requests to the control managers.</content>
public sealed partial class QuorumController
{
    private MetadataBudget Budget => field ??= new(_state);

    /// <summary>
    /// Handles a request and returns the response once its changes are committed. Per-item errors are returned in the response, with Kafka's codes and
    /// messages.
    /// </summary>
    /// <param name="context">The request context.</param>
    /// <param name="request">The request.</param>
    /// <param name="cancellation">Cancels the wait. The operation may still be applied.</param>
    /// <exception cref="KafkaException">The whole request failed: NOT_CONTROLLER if this node is not the active controller, or REQUEST_TIMED_OUT.</exception>
    public Task<TResponse> AskAsync<TResponse>(ControllerRequestContext context, IRequest<TResponse> request, CancellationToken cancellation = default)
        where TResponse : IResponse, new() => (Task<TResponse>)Dispatch(context, request, cancellation);

    private Task Dispatch(ControllerRequestContext context, IRequest request, CancellationToken cancellation)
    {
        return request switch
        {
            CreateTopicsRequest r => Grow(() =>
                _youngTopics.Track(
                    r,
                    _replication.CreateTopics(
                        r,
                        _raft.Describe().VoterNodes.Voters.Keys,
                        context.IsDescribable ?? (static _ => true),
                        context.CountPartitionChanges
                    )
                )
            ),
            DeleteTopicsRequest r => Write(() => _replication.DeleteTopics(r, context.ApiVersion, context.CountPartitionChanges)),
            CreatePartitionsRequest r => Grow(() => _replication.CreatePartitions(r, context.CountPartitionChanges)),
            ElectLeadersRequest r => Write(() => _replication.ElectLeaders(r)),
            AlterPartitionReassignmentsRequest r => Write(() => WithMinIsrEffects(_replication.AlterReassignments(_youngTopics.Forget(r)))),
            ListPartitionReassignmentsRequest r => Write(() => ControllerResult.Of(ReplicationControlManager.ListReassignments(_state.Image, r))),
            AlterConfigsRequest r => Grow(() => WithMinIsrEffects(_configuration.LegacyAlter(r, context.IsForwarded))),
            IncrementalAlterConfigsRequest r => Grow(() => WithMinIsrEffects(_configuration.IncrementalAlter(r, context.IsForwarded))),
            AlterClientQuotasRequest r => Grow(() => _clientQuotas.Alter(r)),
            CreateAclsRequest r => Grow(() => _acls.Create(r)),
            DeleteAclsRequest r => Write(() => _acls.Delete(r)),
            AlterUserScramCredentialsRequest r => Grow(() => _scram.Alter(r)),
            CreateDelegationTokenRequest r => Grow(() => _tokens.Create(context, r)),
            RenewDelegationTokenRequest r => Write(() => _tokens.Renew(context, r)),
            ExpireDelegationTokenRequest r => Write(() => _tokens.Expire(context, r)),
            UpdateFeaturesRequest r => Write(() => _features.Update(r, context.ApiVersion, _raft.KRaftVersion, () => _raft.UpdatedVoters, AppendVoters)),
            BrokerRegistrationRequest r => Write(() => _cluster.RegisterBroker(r, _lastWritten + 1, _replication.HandleBrokerShutdown)),
            BrokerHeartbeatRequest r => Write(() => _youngTopics.Replicate(_replication.Heartbeat(r)), (_, offset) => NoteShutdown(r.BrokerId, offset)),
            UnregisterBrokerRequest r => Write(() => _replication.Unregister(r.BrokerId)),
            ControllerRegistrationRequest r => Write(() => _cluster.RegisterController(r)),
            UnregisterControllerRequest r => Write(() =>
                _cluster.UnregisterController(r.ControllerId, _raft.Describe().VoterNodes.Voters.ContainsKey(r.ControllerId))
            ),
            AlterPartitionRequest r => Write(() => DefaultMinIsr.AddToGrown(_state.Image, _options.Config, _replication.AlterPartition(r, context.ApiVersion))),
            AssignReplicasToDirsRequest r => Write(() => _replication.AssignReplicasToDirs(r)),
            AllocateProducerIdsRequest r => Write(() => _producerIds.Allocate(r)),
            DescribeQuorumRequest r => Task.FromResult(QuorumDescriber.Describe(_raft.Describe(), r, context.ApiVersion, _options.NodeId)),
            // An Apache Kafka controller that adds itself does not fetch while it waits, and the commit may need its fetch (KAFKA-19400).
            AddRaftVoterRequest r => this.Write(
                request.ApiKey,
                context,
                () =>
                    ControllerResult.Of(
                        VoterChanges.Add(DescribeVoters(), _raft.KRaftVersion, _options, r, _time.GetUtcNow().ToUnixTimeMilliseconds(), ReplaceVoters)
                    ),
                cancellation,
                awaitsCommit: r.AckWhenCommitted
            ),
            RemoveRaftVoterRequest r => Write(() => ControllerResult.Of(VoterChanges.Remove(DescribeVoters(), _raft.KRaftVersion, _options, r, ReplaceVoters))),
            UpdateRaftVoterRequest r => Write(() => ControllerResult.Of(VoterUpdates.Update(DescribeVoters(), _raft.KRaftVersion, _options, r, ReplaceVoters))),
            _ => throw new ArgumentException($"The controller does not handle {request.ApiKey} requests.", nameof(request)),
        };

        Task<T> Grow<T>(Func<ControllerResult<T>> operation) => Write(() => Budget.Admit(operation(), _claimedEpoch));

        Task<T> Write<T>(Func<ControllerResult<T>> operation, Action<T, long>? written = null) =>
            this.Write(request.ApiKey, context, operation, cancellation, written);
    }

    private ControllerResult<T> WithMinIsrEffects<T>(ControllerResult<T> change) =>
        _replication.WithElrCleared(DefaultMinIsr.RemoveObsolete(_state.Image, change));

    /// <summary>Describes the quorum. Reports no high watermark while a voter change is uncommitted, because only one change may be in progress.</summary>
    private QuorumDescription DescribeVoters() => _raft.Describe() is var quorum && _lastVoters > _lastCommitted ? quorum with { HighWatermark = -1 } : quorum;

    private void ReplaceVoters(VoterSet voters) => AppendVoters(null, voters);

    private void NoteShutdown(int brokerId, long offset)
    {
        if (_state.Image.Cluster.Broker(brokerId) is { InControlledShutdown: true, Fenced: false })
            _cluster.Heartbeats.EnterControlledShutdown(brokerId, offset);
    }
}
