using Barnabas.Broker.Apis;
using Barnabas.Metadata.Image;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Node;

public sealed class DescribeControllersTests
{
    private const int Registered = 1;
    private const int OnAnotherListener = 2;
    private const int Unregistered = 3;

    [Theory]
    [InlineData(Registered, Registered, new[] { Registered })]
    [InlineData(null, -1, new[] { Registered })]
    [InlineData(OnAnotherListener, -1, new[] { Registered })]
    [InlineData(Unregistered, -1, new int[0])]
    public void The_active_controller_is_named_only_if_it_is_listed(int? activeId, int expectedId, int[] expectedControllers)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        delta.Replay(Registration(Registered, "CONTROLLER"), 0);
        delta.Replay(Registration(OnAnotherListener, "OTHER"), 1);
        var response = new DescribeClusterResponse();

        DescribeClusterApi.AddControllers(response, delta.Apply(new MetadataProvenance(1, 1, 1)), "CONTROLLER", activeId);

        Assert.Equal(expectedId, response.ControllerId);
        Assert.Equal(expectedControllers, response.Brokers.Select(controller => controller.BrokerId));
    }

    private static RegisterControllerRecord Registration(int id, string listenerName) =>
        new()
        {
            ControllerId = id,
            EndPoints =
            [
                new()
                {
                    Name = listenerName,
                    Host = "localhost",
                    Port = 9093,
                },
            ],
        };
}
