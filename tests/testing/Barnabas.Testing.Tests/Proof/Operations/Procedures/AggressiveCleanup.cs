using Barnabas.Client.Admin;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>
/// Frees disk space by enabling both compaction and short retention on a topic, while a disk is slow. Compaction, retention and delayed file deletion
/// then work on the same segments at the same time.
/// </summary>
internal static class AggressiveCleanup
{
    private static readonly Setting[] Settings =
    [
        new("cleanup.policy", "compact,delete"),
        new("segment.ms", "100", "200"),
        new("retention.ms", "300", "600", "1000"),
        new("min.cleanable.dirty.ratio", "0"),
        new("min.compaction.lag.ms", "0"),
        new("file.delete.delay.ms", "300", "600", "1000"),
    ];

    internal static async Task RunAsync(OperatorSession session)
    {
        var topic = session.Random.Pick(session.Trial.Topics);
        foreach (var setting in Settings)
        {
            var value = session.Random.Pick(setting.Values);
            topic.Model!.Allow(setting.Name, value);
            await session.SetConfigAsync(new(ConfigResourceType.Topic, topic.Name), setting.Name, value);
        }
        await SlowDisk.RunAsync(session, session.Cluster.Nodes[session.Random.Pick(session.Describe(topic.PickPartition()).Replicas) - 1]);
    }
}
