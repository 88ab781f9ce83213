using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Security.Tutorial;

/// <summary>Tries the Kafka listeners of the tutorial's cluster without credentials and as <see cref="Guest"/>.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="topicId">The ID of the topic that the requests try to read, change and delete.</param>
internal sealed class ListenerProbes(TutorialCluster cluster, Uuid topicId)
{
    /// <summary>The name of a SCRAM user and of a trusted certificate, both without ACLs.</summary>
    public const string Guest = "guest";

    /// <summary>The name of a self-signed certificate with the subject of a super user.</summary>
    public const string Untrusted = "untrusted";

    public IEnumerable<int> Ports => cluster.ClientPorts.Concat(cluster.InternalPorts).Concat(cluster.ControllerPorts);

    /// <summary>Fails if the listener responds to a client that has not authenticated in the way that the listener requires.</summary>
    public async Task AssertRequiresAuthenticationAsync(int port)
    {
        ProbeIdentity[] identities = cluster.ClientPorts.Contains(port)
            ? [new(UsesTls: false), new(), new(Certificate: "node1"), new(User: "admin", Password: "wrong"), new(User: "CN=node1", Password: "wrong")]
            : [new(UsesTls: false), new(), new(Certificate: Untrusted), new(User: "admin")];
        foreach (var identity in identities)
        {
            using var connection = await ProbeConnection.OpenAsync(cluster, port, identity);
            var response = connection is null ? null : await connection.SendAsync(UnauthorizedRequests.Find(ApiKey.DescribeAcls)!, 3);
            Assert.True(response is null, $"Port {port} responded to {identity}");
        }
    }

    /// <summary>Sends every API that the listener advertises as the guest, and fails if a request is not denied.</summary>
    /// <returns>Whether all APIs were tried; false if the listener was down or closed the connection, or a coordinator was loading.</returns>
    public async Task<bool> TryEveryApiAsGuestAsync(int port)
    {
        var isController = cluster.ControllerPorts.Contains(port);
        using var connection = await ProbeConnection.OpenAsync(cluster, port, cluster.ClientPorts.Contains(port) ? new(User: Guest) : new(Certificate: Guest));
        var versions = new ApiVersionsRequest { ClientSoftwareName = "probe", ClientSoftwareVersion = "1" };
        if (connection is null || await connection.SendAsync(versions, 3) is not ApiVersionsResponse advertised)
            return false;
        Assert.Contains(advertised.ApiKeys, api => (ApiKey)api.ApiKey == ApiKey.CreateAcls);
        foreach (var api in advertised.ApiKeys.Where(api => !UnauthorizedRequests.Harmless.Contains((ApiKey)api.ApiKey)))
        {
            var key = (ApiKey)api.ApiKey;
            var (request, expected) = UnauthorizedRequests.Of(key, topicId, isController);
            if (await connection.SendAsync(request, api.MaxVersion) is not { } response)
                return false;
            var errors = UnauthorizedRequests.ErrorsOf(response);
            UnauthorizedRequests.AssertNoData(response, api.MaxVersion);

            // These APIs filter their results instead of denying the request. As in Apache Kafka, they return a retriable error while a shard is loading.
            if (key is ApiKey.ListGroups or ApiKey.ListTransactions && errors.SetEquals([ErrorCode.CoordinatorLoadInProgress]))
                return false;
            Assert.True(IsDenial(key, expected, errors), $"Port {port}: {key} returned [{string.Join(", ", errors)}], not [{string.Join(", ", expected)}]");
        }
        return true;
    }

    private static bool IsDenial(ApiKey key, ErrorCode[] expected, SortedSet<ErrorCode> errors) =>
        (key, expected) switch
        {
            // These APIs need no ACL. They fail because the cluster has no token secret, or because this controller is not active.
            (_, [ErrorCode.DelegationTokenRequestNotAllowed]) => errors.Count > 0,

            // Without a quorum, a controller cannot look up the name of a topic ID, which it needs for the authorization check.
            (ApiKey.DeleteTopics, _) when errors.SetEquals([ErrorCode.NotController]) => true,
            _ => errors.SetEquals(expected),
        };
}
