using Barnabas.Bench.Rows;
using Barnabas.Bench.Systems;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Bench.Load;

/// <summary>Sets up brokers and topics for the tiered storage rows.</summary>
internal static class TieredTopics
{
    public const int RecordBytes = 1024;

    /// <summary>Settings with which both brokers upload and delete segments promptly.</summary>
    public static string[] BrokerSettings =>
        [
            .. SteadyRun.BrokerSettings,
            "log.retention.check.interval.ms=1000",
            "remote.log.manager.task.interval.ms=1000",
            "remote.log.metadata.manager.listener.name=PLAINTEXT",
            "rlmm.config.remote.log.metadata.topic.num.partitions=1",
            "rlmm.config.remote.log.metadata.topic.replication.factor=1",
            "rlmm.config.remote.log.metadata.topic.min.isr=1",
        ];

    /// <summary>Creates a topic of one partition and waits until all of its records are only in remote storage.</summary>
    public static async Task<string> FillAsync(RowContext context, BrokerProcess broker, int records)
    {
        var cancellation = context.Cancellation;
        (string, string)[] configs = [("remote.storage.enable", "true"), ("segment.bytes", $"{128 << 20}"), ("local.retention.ms", "5000")];
        var partition = new TopicPartition(await Topics.CreateAsync(broker, partitions: 1, cancellation, configs), 0);
        await new Kbench(context.Options, broker.Bootstrap).ProduceAsync(partition.Topic, records, cancellation, "--record-size", $"{RecordBytes}");
        await using var admin = Topics.Admin(broker);
        var earliestLocal = new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.EarliestLocal };
        await Poll.UntilAsync(
            "the uploads",
            async () => (await admin.ListOffsetsAsync(earliestLocal, cancellationToken: cancellation))[partition].Value.Offset == records,
            cancellation
        );
        return partition.Topic;
    }
}
