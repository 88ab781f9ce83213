using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Admin;

// Calls that are keyed by group id and routed to the group coordinator.
public sealed partial class AdminClient
{
    private async Task ForEachCoordinatorAsync<TValue>(
        KeyedCall<string, TValue> call,
        IReadOnlyList<string> groups,
        Func<NodeConnection, string, CancellationToken, Task> send,
        CancellationToken cancellationToken
    )
    {
        await Task.WhenAll(
            groups.Select(async group =>
            {
                try
                {
                    var connection = await _cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, group, cancellationToken);
                    await send(connection, group, cancellationToken);
                }
                catch (KafkaException error)
                {
                    if (ErrorClassification.NeedsCoordinatorLookup(error.ErrorCode))
                        _cluster.ForgetCoordinator(CoordinatorKind.Group, group);
                    lock (call)
                    {
                        if (ErrorClassification.IsRetriable(error))
                            call.Retry(group, error);
                        else
                            call.Fail(group, error);
                    }
                }
            })
        );
    }

    private async Task<T> AtCoordinatorAsync<T>(string groupId, Func<NodeConnection, CancellationToken, Task<T>> send, CancellationToken cancellationToken)
    {
        try
        {
            var connection = await _cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, groupId, cancellationToken);
            return await send(connection, cancellationToken);
        }
        catch (KafkaException error) when (ErrorClassification.NeedsCoordinatorLookup(error.ErrorCode))
        {
            _cluster.ForgetCoordinator(CoordinatorKind.Group, groupId);
            throw;
        }
    }

    /// <summary>Lists the groups on all brokers.</summary>
    /// <param name="states">The group states to include (KIP-518), or empty for all.</param>
    /// <param name="types">The group types to include (KIP-848), or empty for all.</param>
    /// <param name="timeout">The overall timeout, including retries.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="KafkaException">A broker rejected the request or did not respond in time.</exception>
    public Task<IReadOnlyList<GroupListing>> ListGroupsAsync(
        IReadOnlyCollection<string> states,
        IReadOnlyCollection<string> types,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        states = Arguments.Copy(states);
        types = Arguments.Copy(types);
        return RunAsync<IReadOnlyList<GroupListing>>(
            "listGroups",
            timeout,
            async token =>
            {
                var snapshot = await _cluster.Metadata.RefreshAsync(token);
                var listings = await Task.WhenAll(snapshot.Nodes.Values.Select(node => ListGroupsAsync(node, states, types, token)));
                var groups = new SortedDictionary<string, GroupListing>(StringComparer.Ordinal);
                foreach (var group in listings.SelectMany(listing => listing))
                    groups.TryAdd(group.GroupId, group);
                return [.. groups.Values];
            },
            cancellationToken
        );
    }

    private async Task<List<GroupListing>> ListGroupsAsync(
        Node node,
        IReadOnlyCollection<string> states,
        IReadOnlyCollection<string> types,
        CancellationToken cancellationToken
    )
    {
        var connection = await _cluster.ConnectAsync(node, ConnectionRole.Regular, cancellationToken);
        // Older versions have no filters and would return all groups.
        var version = connection.Versions.Choose(
            ApiKey.ListGroups,
            lowest: types.Count > 0 ? (short)5
                : states.Count > 0 ? (short)4
                : (short)0
        );
        var request = new ListGroupsRequest { StatesFilter = [.. states], TypesFilter = [.. types] };
        var response = await connection.SendAsync(request, version, cancellationToken);
        if (response.ErrorCode is ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable || response.ErrorCode != ErrorCode.None)
            throw response.ErrorCode.ToException();
        return response.Groups.ConvertAll(group => new GroupListing(
            group.GroupId,
            group.ProtocolType,
            version >= 4 && group.GroupState.Length > 0 ? group.GroupState : null,
            version >= 5 && group.GroupType.Length > 0 ? group.GroupType.ToLowerInvariant() : null
        ));
    }

    /// <summary>Deletes groups that have no members, with their offsets.</summary>
    public Task<IReadOnlyDictionary<string, Outcome<Done>>> DeleteGroupsAsync(
        IReadOnlyCollection<string> groupIds,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        var call = new KeyedCall<string, Done>("deleteConsumerGroups", groupIds);
        return RunAsync(
            call,
            timeout,
            (open, token) =>
                ForEachCoordinatorAsync(
                    call,
                    open,
                    async (connection, group, inner) =>
                    {
                        var response = await connection.SendAsync(new DeleteGroupsRequest { GroupsNames = [group] }, inner);
                        foreach (var result in response.Results)
                        {
                            if (result.ErrorCode != ErrorCode.None)
                                throw result.ErrorCode.ToException();
                            lock (call)
                                call.Succeed(result.GroupId, default);
                        }
                    },
                    token
                ),
            cancellationToken
        );
    }
}
