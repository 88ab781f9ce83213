using Barnabas.Configuration.Brokers;
using Barnabas.Metadata;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Node;

/// <summary>Applies initial.broker.registration.timeout.ms, the time for which a starting broker waits for the controller.</summary>
internal static class RegistrationTimeout
{
    private const string Key = "initial.broker.registration.timeout.ms";

    /// <summary>
    /// Returns the registration timeout, or null to wait indefinitely. A combined node waits indefinitely by default, because the quorum may need this node's
    /// vote to elect a leader.
    /// </summary>
    public static TimeSpan? Of(BrokerConfig config) =>
        config.IsController && !config.IsSet(Key) ? null : TimeSpan.FromMilliseconds(Math.Max(0, config.GetInt(Key)));

    public static KafkaException Elapsed(BrokerConfig config, string reason) =>
        new(ErrorCode.RequestTimedOut, $"Broker {config.NodeId} was unable to register with the controller quorum within {Key}={config.GetInt(Key)}: {reason}");

    /// <summary>Waits until the metadata log is loaded. Loading may take longer than the timeout, as long as the quorum has a leader.</summary>
    /// <exception cref="KafkaException">No active controller was known when the timeout elapsed.</exception>
    public static async Task WaitForMetadataAsync(BrokerConfig config, MetadataNode quorum, TimeProvider time)
    {
        var caughtUp = quorum.CaughtUp;
        if (Of(config) is { } timeout)
        {
            await caughtUp.Joined().WaitAsync(timeout, time).Ended();
            if (!caughtUp.IsCompleted && quorum.Raft.LeaderEndpointNow is null)
                throw Elapsed(config, "No controller appears to be active. Check controller.quorum.bootstrap.servers or controller.quorum.voters.");
        }
        await caughtUp;
    }
}
