using System.Globalization;
using Barnabas.Client.Admin;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Moves a partition to random brokers with a random replication factor, optionally with a throttle, a cancellation or a node failure.</summary>
internal static class Reassignment
{
    internal static async Task RunAsync(OperatorSession session)
    {
        var random = session.Random;
        var partition = random.Pick(session.Trial.Topics).PickPartition();
        var target = session.PickBrokers(random.Pick(1, 1, 2, 3, 3));
        var isThrottled = random.OneIn(4);
        if (isThrottled)
            await SetThrottleAsync(session, partition.Topic, random.Pick("1000", "10000"));
        await session.ReassignAsync(partition, target);
        await session.DelayAsync(random.UpToSeconds(random.Pick(0.02, 1)));
        if (random.OneIn(6))
            await session.ReassignAsync(partition, null);
        if (random.OneIn(2))
            await NodeFailure.RunAsync(session, session.Cluster.Nodes[random.Pick(target) - 1]);
        if (isThrottled)
            await SetThrottleAsync(session, partition.Topic, null);
    }

    /// <summary>Throttles all replicas of a topic, or removes the throttle if <paramref name="bytesPerSecond"/> is null.</summary>
    private static async Task SetThrottleAsync(OperatorSession session, string topic, string? bytesPerSecond)
    {
        foreach (var side in (string[])["leader", "follower"])
        {
            await session.SetConfigAsync(new(ConfigResourceType.Topic, topic), $"{side}.replication.throttled.replicas", bytesPerSecond is null ? null : "*");
            // The rates stay set, but apply only to throttled replicas.
            if (bytesPerSecond is null)
                continue;
            foreach (var node in session.Cluster.Nodes)
            {
                var broker = new ConfigResource(ConfigResourceType.Broker, node.Id.ToString(CultureInfo.InvariantCulture));
                await session.SetConfigAsync(broker, $"{side}.replication.throttled.rate", bytesPerSecond);
            }
        }
    }
}
