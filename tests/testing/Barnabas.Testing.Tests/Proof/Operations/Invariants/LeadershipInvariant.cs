using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Every in-sync replica can become leader. The check makes each replica the preferred one in turn and elects it.</summary>
internal static class LeadershipInvariant
{
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(1);
    private const int MaxElections = 5;

    internal static async Task CheckAsync(OperatorSession session)
    {
        foreach (var topic in session.Trial.Topics)
        {
            for (var index = 0; index < topic.PartitionCount; index++)
            {
                var partition = new TopicPartition(topic.Name, index);
                var current = session.Describe(partition);
                foreach (var candidate in current.Replicas.Where(id => id != current.Leader))
                    await ElectAsync(session, partition, candidate);
            }
        }
    }

    private static async Task ElectAsync(OperatorSession session, TopicPartition partition, int candidate)
    {
        await session.ReassignAsync(partition, [candidate, .. session.Describe(partition).Replicas.Where(id => id != candidate)]);
        // A broker can still be reporting the replica's directory to the controller.
        for (var attempt = 0; attempt < MaxElections; attempt++)
        {
            await session.RetryAsync($"elect broker {candidate} for {partition}", () => session.Admin.ElectLeadersAsync(ElectionType.Preferred, [partition]));
            if (await session.WaitAsync(() => session.Cluster.Nodes[candidate - 1].Node!.Replicas.Find(partition)!.IsLeader, ElectionTimeout))
                return;
        }
        var current = session.Describe(partition);
        var isr = string.Join(',', current.Isr);
        session.Trial.Hold(false, $"Broker {candidate} cannot become leader of {partition}: the leader is {current.Leader} and the ISR is [{isr}]");
    }
}
