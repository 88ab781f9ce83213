using Barnabas.Configuration.Brokers;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Handles AddRaftVoter and RemoveRaftVoter requests (KIP-853). As in Apache Kafka, a new voter must be an observer that was caught up within the last hour.
/// The last voter cannot be removed.
/// </summary>
internal static class VoterChanges
{
    private const string HighWatermarkUnknown = "Request timed out waiting for leader to establish HWM and fence previous voter changes";

    private const long MaxLagMs = 3_600_000;
    private const short MaxKRaftVersion = 1;

    /// <param name="quorum">The current quorum. It has no high watermark while an earlier voter change is uncommitted.</param>
    /// <param name="kraftVersion">The finalized kraft.version.</param>
    /// <param name="options">The controller's options.</param>
    /// <param name="request">The request.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="append">Writes the changed voters.</param>
    internal static AddRaftVoterResponse Add(
        QuorumDescription quorum,
        short kraftVersion,
        ControllerOptions options,
        AddRaftVoterRequest request,
        long nowMs,
        Action<VoterSet> append
    )
    {
        var key = new ReplicaKey(request.VoterId, request.VoterDirectoryId);
        var error = CheckCluster(options, request.ClusterId)
            ?? CheckVoter("Add", request.VoterId)
            ?? CheckEndpoint(options, request)
            ?? CheckQuorum(quorum, kraftVersion, options, "adding")
            ?? CheckAuthentication(quorum, options)
            ?? CheckNew(quorum, key, nowMs);
        if (error is null)
            append(quorum.VoterNodes.Adding(new Voter(key, [.. request.Listeners.Select(l => new VoterEndpoint(l.Name, l.Host, l.Port))], 0, MaxKRaftVersion)));
        return error is { } rejected ? new AddRaftVoterResponse { ErrorCode = rejected.Code, ErrorMessage = rejected.Text } : new AddRaftVoterResponse();
    }

    /// <param name="quorum">The current quorum. It has no high watermark while an earlier voter change is uncommitted.</param>
    /// <param name="kraftVersion">The finalized kraft.version.</param>
    /// <param name="options">The controller's options.</param>
    /// <param name="request">The request.</param>
    /// <param name="append">Writes the changed voters.</param>
    internal static RemoveRaftVoterResponse Remove(
        QuorumDescription quorum,
        short kraftVersion,
        ControllerOptions options,
        RemoveRaftVoterRequest request,
        Action<VoterSet> append
    )
    {
        var key = new ReplicaKey(request.VoterId, request.VoterDirectoryId);
        var error = CheckCluster(options, request.ClusterId) ?? CheckVoter("Remove", request.VoterId) ?? CheckQuorum(quorum, kraftVersion, options, "removing");
        if (error is null && (quorum.Voters.Count == 1 || !quorum.Voters.Any(voter => voter.Key == key)))
            error = new ApiError(ErrorCode.VoterNotFound, $"Cannot remove voter {Text(key)} from the set of voters {Voters(quorum)}");
        if (error is null)
            append(quorum.VoterNodes.Without(key.Id));
        return error is { } rejected ? new RemoveRaftVoterResponse { ErrorCode = rejected.Code, ErrorMessage = rejected.Text } : new RemoveRaftVoterResponse();
    }

    private static ApiError? CheckCluster(ControllerOptions options, string? clusterId) =>
        clusterId is null || clusterId == options.ClusterId
            ? null
            : new ApiError(ErrorCode.InconsistentClusterId, $"The given id \"{clusterId}\" doesn't match the cluster id \"{options.ClusterId}\"");

    private static ApiError? CheckVoter(string change, int voterId) =>
        voterId >= 0 ? null : new ApiError(ErrorCode.InvalidRequest, $"{change} voter request didn't include a valid voter");

    private static ApiError? CheckEndpoint(ControllerOptions options, AddRaftVoterRequest request)
    {
        var requiredListener = options.Config.ControllerListenerNames[0];
        if (request.Listeners.Exists(listener => listener.Name == requiredListener))
            return null;
        var given = string.Join(", ", request.Listeners.Select(listener => $"ListenerName({listener.Name})={listener.Host}/<unresolved>:{listener.Port}"));
        return new ApiError(
            ErrorCode.InvalidRequest,
            $"Add voter request didn't include the endpoint (Endpoints(endpoints={{{given}}})) for the default listener ListenerName({requiredListener})"
        );
    }

    // The only voter needs no connection to load its metadata. With a second one, the quorum would not form again after all nodes restart.
    private static ApiError? CheckAuthentication(QuorumDescription quorum, ControllerOptions options)
    {
        var config = options.Config;
        var mechanism = config.GetString("sasl.mechanism.controller.protocol");
        var usesSasl = config.ListenerSecurityProtocolMap[config.ControllerListenerNames[0]] is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl;
        if (quorum.Voters.Count > 1 || !usesSasl || !mechanism.StartsWith("SCRAM-", StringComparison.Ordinal))
            return null;
        return new ApiError(
            ErrorCode.InvalidRequest,
            $"Cannot add a second voter while sasl.mechanism.controller.protocol is {mechanism}, because controllers can load its credentials only after the "
                + "quorum has formed. Use PLAIN, GSSAPI, OAUTHBEARER or mutual TLS between controllers"
        );
    }

    private static ApiError? CheckQuorum(QuorumDescription quorum, short kraftVersion, ControllerOptions options, string change) =>
        !quorum.Leader.IsLeader(options.NodeId) ? new ApiError(ErrorCode.NotLeaderOrFollower)
        : quorum.HighWatermark < 0 ? new ApiError(ErrorCode.RequestTimedOut, HighWatermarkUnknown)
        : kraftVersion == 0
            ? new ApiError(ErrorCode.UnsupportedVersion, $"Cluster doesn't support {change} voter because the kraft.version feature is {kraftVersion}")
        : null;

    private static ApiError? CheckNew(QuorumDescription quorum, ReplicaKey voter, long nowMs) =>
        quorum.Voters.Any(present => present.Key.Id == voter.Id)
            ? new ApiError(ErrorCode.DuplicateVoter, $"The voter id for {Text(voter)} is already part of the set of voters {Voters(quorum)}.")
        : quorum.Observers.Any(observer =>
            observer.Key == voter && observer.LastCaughtUpTimestampMs > 0 && nowMs - observer.LastCaughtUpTimestampMs <= MaxLagMs
        )
            ? null
        : new ApiError(ErrorCode.RequestTimedOut, $"Aborted add voter operation for {Text(voter)} since it is lagging behind");

    private static string Voters(QuorumDescription quorum) => $"[{string.Join(", ", quorum.Voters.Select(voter => Text(voter.Key)))}]";

    private static string Text(ReplicaKey key) => $"ReplicaKey(id={key.Id}, directoryId={(key.DirectoryId == Uuid.Zero ? "<undefined>" : key.DirectoryId)})";
}
