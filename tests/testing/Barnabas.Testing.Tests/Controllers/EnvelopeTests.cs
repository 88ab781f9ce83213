using System.Net;
using Barnabas.Broker.Cluster;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Testing.Tests.Replication;

namespace Barnabas.Testing.Tests.Controllers;

public sealed class EnvelopeTests
{
    [Fact]
    public void Only_the_active_controller_responds_to_a_forwarded_DescribeQuorum()
    {
        var scenario = new ReplicationScenario(3);
        var core = scenario.Node(1).Core;

        scenario.Await(
            scenario
                .Cluster.Nodes[0]
                .Process.RunAsync(async () =>
                {
                    await using var network = new NodeNetwork(OutgoingLogin.ToControllers(core.Config), core.Environment, core.Logger);
                    foreach (var id in (int[])[1, 2, 3])
                    {
                        var listener = scenario.Node(id).Core.Config.AdvertisedControllerListeners[0];
                        var endpoint = new VoterEndpoint(listener.ListenerName, listener.Host, listener.Port);
                        var response = await network.SendAsync(endpoint, ForwardedDescribeQuorum(), TimeSpan.FromSeconds(10), CancellationToken.None);
                        Assert.Equal(id == scenario.Cluster.Controller ? ErrorCode.None : ErrorCode.NotController, response.ErrorCode);
                    }
                })
        );
    }

    private static EnvelopeRequest ForwardedDescribeQuorum()
    {
        using var data = new MessageWriter();
        new RequestHeader { RequestApiKey = (short)ApiKey.DescribeQuorum }.Write(data, ApiCatalog.Get(ApiKey.DescribeQuorum).RequestHeaderVersion(0));
        new DescribeQuorumRequest { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }] }.Write(data, 0);
        using var principal = new MessageWriter();
        new DefaultPrincipalData { Type = "User", Name = "alice" }.Write(principal, 0);
        return new EnvelopeRequest
        {
            RequestData = data.ToArray(),
            RequestPrincipal = (byte[])[0, 0, .. principal.ToArray()],
            ClientHostAddress = IPAddress.Loopback.GetAddressBytes(),
        };
    }
}
