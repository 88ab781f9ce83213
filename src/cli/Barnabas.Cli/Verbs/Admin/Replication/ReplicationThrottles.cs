using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Client.Admin;
using Barnabas.Operations;
using Barnabas.Protocol;
using static Barnabas.Operations.ThrottleKeys;

namespace Barnabas.Cli.Verbs.Admin.Replication;

/// <summary>Sets and clears replication throttles for reassignments (KIP-73).</summary>
internal sealed class ReplicationThrottles(VerbContext context, AdminClient admin)
{
    /// <summary>Sets the throttle rates. Call before starting the reassignment.</summary>
    /// <param name="requested">The target assignments.</param>
    /// <param name="current">The current assignments.</param>
    /// <param name="moving">The reassignments already in progress.</param>
    /// <param name="between">The inter-broker rate in bytes per second, or null to leave it unchanged.</param>
    /// <param name="directories">The rate between log directories in bytes per second, or null to leave it unchanged.</param>
    public async Task SetAsync(
        List<Reassignment> requested,
        IReadOnlyDictionary<TopicPartition, Reassignment> current,
        IReadOnlyDictionary<TopicPartition, PartitionReassignment> moving,
        long? between,
        long? directories
    )
    {
        if (between is null && directories is null)
            return;
        context.Out.WriteLine("Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.");
        if (between is { } rate)
        {
            var moves = moving.ToDictionary(
                m => m.Key,
                m => (From: (IReadOnlyList<int>)[.. m.Value.Replicas.Except(m.Value.AddingReplicas)], To: m.Value.AddingReplicas)
            );
            foreach (var each in requested)
            {
                var from = moves.TryGetValue(each.Partition, out var inProgress) ? inProgress.From : current[each.Partition].Replicas;
                moves[each.Partition] = (from, [.. each.Replicas.Except(from)]);
            }

            foreach (var topic in moves.GroupBy(m => m.Key.Topic, StringComparer.Ordinal))
            {
                await AlterAsync(
                    [new ConfigResource(ConfigResourceType.Topic, topic.Key)],
                    [
                        new AlterConfig(
                            LeaderReplicas,
                            AlterConfigOperation.Set,
                            Names(topic.SelectMany(m => m.Value.From, (m, broker) => (m.Key.Partition, broker)))
                        ),
                        new AlterConfig(
                            FollowerReplicas,
                            AlterConfigOperation.Set,
                            Names(topic.SelectMany(m => m.Value.To, (m, broker) => (m.Key.Partition, broker)))
                        ),
                    ]
                );
            }

            var text = rate.ToString(CultureInfo.InvariantCulture);
            await AlterBrokersAsync(
                moves.Values.SelectMany(m => m.From.Concat(m.To)),
                [new AlterConfig(LeaderRate, AlterConfigOperation.Set, text), new AlterConfig(FollowerRate, AlterConfigOperation.Set, text)]
            );
            context.Out.WriteLine($"The inter-broker throttle limit was set to {text} B/s");
        }

        if (directories is { } directoryRate)
        {
            var text = directoryRate.ToString(CultureInfo.InvariantCulture);
            var brokers = requested.SelectMany(w => w.Replicas.Where((_, at) => w.LogDirs[at] != Reassignment.AnyDirectory));
            await AlterBrokersAsync(brokers, [new AlterConfig(DirectoryRate, AlterConfigOperation.Set, text)]);
            context.Out.WriteLine($"The replica-alter-dir throttle limit was set to {text} B/s");
        }
    }

    /// <summary>Clears the throttles on all live brokers, because any of them may have been a source.</summary>
    public async Task ClearAsync(List<Reassignment> requested)
    {
        var brokers = (await admin.LiveBrokersAsync(context.Stop)).Order().ToList();
        context.Out.WriteLine($"\nClearing broker-level throttles on broker{(brokers.Count == 1 ? "" : "s")} {string.Join(",", brokers)}");
        await AlterBrokersAsync(
            brokers,
            [.. new[] { LeaderRate, FollowerRate, DirectoryRate }.Select(key => new AlterConfig(key, AlterConfigOperation.Delete, ""))]
        );
        var topics = requested.Select(w => w.Partition.Topic).Distinct(StringComparer.Ordinal).ToList();
        context.Out.WriteLine($"Clearing topic-level throttles on topic{(topics.Count == 1 ? "" : "s")} {string.Join(",", topics)}");
        await AlterAsync(
            topics.Select(topic => new ConfigResource(ConfigResourceType.Topic, topic)),
            [new AlterConfig(LeaderReplicas, AlterConfigOperation.Delete, ""), new AlterConfig(FollowerReplicas, AlterConfigOperation.Delete, "")]
        );
    }

    // PARTITION:BROKER, in order.
    private static string Names(IEnumerable<(int Partition, int Broker)> replicas) =>
        string.Join(",", replicas.Order().Select(r => string.Create(CultureInfo.InvariantCulture, $"{r.Partition}:{r.Broker}")));

    private Task AlterBrokersAsync(IEnumerable<int> ids, IReadOnlyList<AlterConfig> changes) => admin.AlterLiveBrokersAsync(ids, changes, context.Stop);

    private async Task AlterAsync(IEnumerable<ConfigResource> resources, IReadOnlyList<AlterConfig> changes)
    {
        foreach (
            var outcome in (await admin.IncrementalAlterConfigsAsync(resources.ToDictionary(r => r, _ => changes), cancellationToken: context.Stop)).Values
        )
            _ = outcome.Value;
    }
}
