using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

/// <summary>Classifies transaction errors as abortable or fatal, as the Java producer does.</summary>
internal static class TransactionErrors
{
    /// <summary>Whether a batch error is fatal to the producer.</summary>
    public static bool IsFatalForBatch(ErrorCode code) =>
        code
            is ErrorCode.ClusterAuthorizationFailed
                or ErrorCode.TransactionalIdAuthorizationFailed
                or ErrorCode.ProducerFenced
                or ErrorCode.UnsupportedVersion
                or ErrorCode.InvalidProducerIdMapping;

    /// <summary>The error for a transactional ID that the principal has no ACL for. The broker's response does not name the ID.</summary>
    public static KafkaException IdNotAuthorized(string? transactionalId) =>
        new(ErrorCode.TransactionalIdAuthorizationFailed, $"Not authorized to use the transactional ID {transactionalId}");

    /// <summary>Whether a coordinator error leaves the producer usable after an abort.</summary>
    public static bool IsAbortable(ErrorCode code) =>
        code
            is ErrorCode.TransactionAbortable
                or ErrorCode.UnknownProducerId
                or ErrorCode.TopicAuthorizationFailed
                or ErrorCode.GroupAuthorizationFailed
                or ErrorCode.UnknownMemberId
                or ErrorCode.IllegalGeneration
                or ErrorCode.FencedInstanceId
                or ErrorCode.OffsetMetadataTooLarge
                or ErrorCode.StaleMemberEpoch
                or ErrorCode.FencedMemberEpoch;
}
