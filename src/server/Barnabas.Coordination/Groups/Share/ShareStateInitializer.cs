using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Share;

/// <summary>Initializes share partition state in the share coordinator and records the result in the group. Thread-safe.</summary>
internal sealed class ShareStateInitializer(GroupCoordinatorService groups, IShareGroupState state, ILogger logger)
{
    /// <summary>Sends an initialization request created by <see cref="ShareGroupProtocol"/>. The returned task never faults.</summary>
    /// <returns>The errors, by partition.</returns>
    public async Task<IReadOnlyDictionary<(Uuid TopicId, int Partition), (ErrorCode Code, string? Message)>> InitializeAsync(
        InitializeShareGroupStateRequest request
    )
    {
        var errors = new Dictionary<(Uuid, int), (ErrorCode, string?)>();
        var partitions = request.Topics.ToDictionary(
            topic => topic.TopicId,
            topic => (IReadOnlyList<int>)[.. topic.Partitions.Select(partition => partition.Partition)]
        );
        try
        {
            foreach (var topic in (await state.SendAsync(ShareStateOperations.Initialize, request)).Results)
            {
                foreach (var partition in topic.Partitions.Where(partition => partition.ErrorCode != ErrorCode.None))
                    errors[(topic.TopicId, partition.Partition)] = (partition.ErrorCode, partition.ErrorMessage);
            }

            if (errors.Count > 0)
            {
                var (code, message) = errors.Values.First();
                logger.ShareStateNotBegun(request.GroupId, code.ToString(), message);
            }

            await groups.WriteAsync(request.GroupId, shard =>
                errors.Count == 0
                    ? shard.Share.OnStateInitialized(request.GroupId, partitions)
                    : shard.Share.OnStateInitializationFailed(request.GroupId, partitions)
            );
        }
        catch (Exception e)
        {
            logger.ShareStateNotNoted(e, request.GroupId);
            var code = CoordinatorErrors.ToClientError(e);
            foreach (var (topicId, indexes) in partitions)
            foreach (var index in indexes)
                errors[(topicId, index)] = (code, ErrorCodes.Message(code));
        }

        return errors;
    }
}
