using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Deletes a topic and creates another with the same name, usually while a broker that has a replica of both is down.</summary>
internal static class TopicRecreation
{
    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(5);

    internal static async Task RunAsync(OperatorSession session)
    {
        var random = session.Random;
        var topic = random.Pick(session.Trial.Topics);
        // The old log has time to be compacted and checkpointed.
        await session.DelayAsync(random.UpToSeconds(1));
        var (id, oldCount) = (session.Image.Topics.Find(topic.Name)!.Id, topic.Model!.AcknowledgedCount);
        topic.Close();
        await session.RequireAsync($"Requests for {topic.Name} did not complete", () => topic.Users == 0 ? null : $"{topic.Users} clients wait");
        var stopped = random.OneIn(3) ? null : session.Cluster.Nodes[random.Pick(session.Describe(topic.PickPartition()).Replicas) - 1];
        if (stopped is not null)
            await session.TakeDownAsync(stopped);
        await session.RetryAsync($"delete {topic.Name}", async () =>
        {
            if ((await session.Admin.DeleteTopicsAsync([id]))[id].Error is { ErrorCode: not ErrorCode.UnknownTopicId } error)
                throw error;
        });
        await session.RequireOnAllBrokersAsync($"The deletion of {topic.Name}", image => image.Topics.Find(id) is null);
        var brokers = random.Shuffled(session.Cluster.Nodes).OrderBy(node => node != stopped).Take(stopped is null ? random.Pick(1, 2, 3) : 3).ToList();
        await session.CreateTopicAsync(topic, () => random.Shuffled(brokers.Select(node => node.Id)));
        if (stopped is null)
            return;
        // Offsets that the broker checkpointed for the old topic look plausible if the new log is longer.
        if (!random.OneIn(3))
            await session.WaitAsync(() => topic.Model.AcknowledgedCount > oldCount, MaxOutage);
        stopped.Start();
        // The first compaction of the new log sets the delete horizons, and the next one removes the tombstones.
        await session.WaitUntilHealthyAsync();
        await session.DelayAsync(TimeSpan.FromSeconds(1));
        await ClockJump.RunAsync(session);
    }
}
