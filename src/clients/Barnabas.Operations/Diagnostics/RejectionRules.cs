using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Operations.Diagnostics;

/// <summary>The causes in the requests that brokers have rejected, and in the permissions of the reader's own principal.</summary>
internal static class RejectionRules
{
    public static IEnumerable<Explanation> Explain(DiagnosisSnapshot snapshot) =>
        (snapshot.Rejections ?? [])
            .Where(rejection => Concerns(snapshot, rejection))
            .OrderBy(rejection => rejection.AgeMs)
            .DistinctBy(rejection => (rejection.Kind, rejection.Name, rejection.Error, rejection.Client))
            .Select(Explain)
            .OfType<Explanation>()
            .Concat(ExplainOwnPermissions(snapshot));

    private static bool Concerns(DiagnosisSnapshot snapshot, Rejection rejection) =>
        snapshot.Kind == SubjectKind.Cluster
        || rejection.Type switch
        {
            ResourceType.Cluster => LacksClient(snapshot),
            ResourceType.Topic when rejection.Kind == RejectionKind.Denial && snapshot is { Kind: not SubjectKind.Topic, Groups: [var group] } => AffectsGroup(
                snapshot,
                group,
                rejection
            ),
            ResourceType.Topic => snapshot.Topics.Any(topic => topic.Name == rejection.Name),
            _ => snapshot.Groups.Any(group => group.Id == rejection.Name),
        };

    // A connection that fails names no group or topic. It may be the cause only if the subject's consumer or producer is absent.
    private static bool LacksClient(DiagnosisSnapshot snapshot) =>
        (snapshot.Groups.All(ProgressRules.IsInactive) && (snapshot.Groups.Count > 0 || snapshot.Topics.Count > 0))
        || (snapshot.Topics.Count > 0 && snapshot.Topics.All(topic => snapshot.Kind == SubjectKind.Topic ? topic.Produced == 0 : topic.IsUnused));

    // The denial of a topic concerns a group if one of its own consumers was denied, or if the topic has never had a record because of it.
    private static bool AffectsGroup(DiagnosisSnapshot snapshot, GroupHistory group, Rejection denial)
    {
        var topic = snapshot.Topics.FirstOrDefault(one => one.Name == denial.Name);
        if (denial.Detail == nameof(AclOperation.Write))
            return topic is { IsUnused: true };
        if (denial.Client == Rejection.Hidden)
            return topic is not null && denial.Detail == nameof(AclOperation.Read) && !ProgressRules.IsInactive(group) && !ProgressRules.HasAdvanced(group);
        var isOwn =
            group.Last.Members.Any(member => denial.Client.StartsWith($"'{member.ClientId}' (", StringComparison.Ordinal))
            || snapshot.Consumers.Any(one => one.Group == group.Id && one.Client == denial.Client);
        return isOwn
            && (
                topic is not null || StartRules.TopicsOf(snapshot.Consumers, group.Id, ConsumerStep.DeniedTopic, ConsumerStep.ReadOffsets).Contains(denial.Name)
            );
    }

    private static Explanation? Explain(Rejection rejection)
    {
        (string, object) client = ("client", rejection.Client),
            seconds = ("seconds", rejection.AgeMs / 1000),
            error = ("error", ErrorCodes.Name(rejection.Error)),
            detail = ("detail", rejection.Detail);
        // The broker's log also offers a lower min.insync.replicas, which would trade durability for a broker that may be about to return.
        (string, object) remedy = (
            "remedy",
            rejection.Error == ErrorCode.NotEnoughReplicas ? "Start the missing brokers. barnabas cluster health lists them." : rejection.Remedy
        );
        return rejection.Kind switch
        {
            // This is also reported as a denial.
            RejectionKind.Write when rejection.Error == ErrorCode.TopicAuthorizationFailed => null,
            RejectionKind.Write => Cause.WritesRejected.With(("topic", rejection.Name), client, error, seconds, detail, remedy),
            RejectionKind.Join => Cause.JoinRejected.With(("group", rejection.Name), client, error, seconds, detail, remedy),
            RejectionKind.Denial => Cause.PermissionDenied.With(
                ("operation", rejection.Detail),
                Resource(rejection.Type),
                ("name", rejection.Name),
                client,
                seconds
            ),
            RejectionKind.Login => Cause.LoginFailed.With(("address", rejection.Client), ("listener", rejection.Name), seconds, detail),
            RejectionKind.ProtocolMismatch => Cause.ProtocolMismatch.With(("address", rejection.Client), ("listener", rejection.Name), seconds, detail),
            _ => null,
        };
    }

    // A monitoring principal needs neither Read nor Write. A missing permission is reported only if no records flow and the brokers' denials are unavailable.
    private static IEnumerable<Explanation> ExplainOwnPermissions(DiagnosisSnapshot snapshot)
    {
        if (snapshot.Rejections is not null || snapshot.Kind is SubjectKind.Cluster or SubjectKind.Connector)
            yield break;
        foreach (var topic in snapshot.Topics.Where(topic => topic.IsUnused && topic.Denies(AclOperation.Write)))
            yield return Missing(AclOperation.Write, ResourceType.Topic, topic.Name);
        if (!snapshot.IsObserved || snapshot.Groups.Any(ProgressRules.HasAdvanced))
            yield break;
        foreach (var topic in snapshot.Topics.Where(topic => topic.Denies(AclOperation.Read)))
            yield return Missing(AclOperation.Read, ResourceType.Topic, topic.Name);
        foreach (var group in snapshot.Groups.Where(group => group.Last.Members.Count == 0 && Lacks(group.Last.AuthorizedOperations, AclOperation.Read)))
            yield return Missing(AclOperation.Read, ResourceType.Group, group.Id);
    }

    public static bool Lacks(int operations, AclOperation operation) => operations != int.MinValue && (operations & AclOperations.Bit(operation)) == 0;

    private static Explanation Missing(AclOperation operation, ResourceType type, string name) =>
        Cause.PermissionMissing.With(("operation", operation), Resource(type), ("name", name));

    private static (string, object) Resource(ResourceType type) => ("resource", type == ResourceType.Topic ? "topic" : "group");
}
