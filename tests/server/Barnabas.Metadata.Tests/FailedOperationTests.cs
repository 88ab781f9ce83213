using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Metadata.Tests;

/// <summary>An operation fails after it has computed its records. The controller's session state must not run ahead of the log.</summary>
public sealed class FailedOperationTests
{
    private readonly ControllerHarness _harness = new();

    [Fact]
    public void A_broker_is_unfenced_by_the_heartbeat_after_a_failed_one()
    {
        _harness.RegisterBroker(2);
        Fail(() => _harness.Heartbeat(2));
        Assert.False(_harness.Heartbeat(2).IsFenced);
        Assert.False(_harness.Image.Cluster.Broker(2)!.Fenced);
    }

    [Fact]
    public void A_broker_whose_request_to_be_fenced_failed_is_fenced_when_its_session_expires()
    {
        _harness.StartBrokers(2);
        Fail(() => _harness.Heartbeat(2, wantFence: true));
        ExpireSessions();
        Assert.True(_harness.Image.Cluster.Broker(2)!.Fenced);
    }

    [Fact]
    public void The_previous_incarnation_is_fenced_if_the_registration_of_the_next_one_failed()
    {
        _harness.StartBrokers(1);
        Fail(() => _harness.RegisterBroker(1, incarnation: new Uuid(9, 9)));
        ExpireSessions();
        Assert.True(_harness.Image.Cluster.Broker(1)!.Fenced);
    }

    private static void Fail(Action request)
    {
        using var injection = FailurePoint.InjectOnThisThread(static step =>
        {
            if (step == "controller.operation")
                throw new InsufficientMemoryException();
        });
        Assert.Equal(ErrorCode.UnknownServerError, Assert.Throws<KafkaException>(request).ErrorCode);
    }

    private void ExpireSessions()
    {
        for (var second = 0; second < 20; second++)
            _harness.Advance(TimeSpan.FromSeconds(1));
    }
}
