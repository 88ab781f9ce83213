using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Admin.Replication;
using Barnabas.Client.Admin;
using Barnabas.Operations;
using Barnabas.Operations.Health;
using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Maintenance;

/// <summary>Applies a <see cref="ThrottlePlan"/>. A rate is set after its marker and deleted before it, so a killed run leaves no unmarked rate.</summary>
internal sealed class MoveThrottle(ChangeSession session)
{
    private readonly ReplicationThrottles _throttles = new(session.Context, session.Admin);
    private IReadOnlyList<int> _brokers = [];

    /// <summary>Throttles the given moves if the command has a throttle, and removes the throttles of earlier batches and runs.</summary>
    public async Task ApplyAsync(ClusterState cluster, IReadOnlyList<PartitionMove> moves)
    {
        var plan = ThrottlePlan.Create(cluster, session.Throttle is null ? [] : moves, _brokers);
        session.Report.Add(
            Finding.ForNodes(
                Severity.Warning,
                "foreign-throttle",
                "Brokers that keep their existing throttle rate instead of --throttle",
                plan.ForeignRates,
                $"Change or delete {ThrottleKeys.LeaderRate} and {ThrottleKeys.FollowerRate} with barnabas configs."
            )
        );
        await SetRateAsync(plan.ClearRates, "");
        var topics = plan.Topics.ToDictionary(
            topic => new ConfigResource(ConfigResourceType.Topic, topic.Key),
            IReadOnlyList<AlterConfig> (topic) =>
                [SetOrDelete(ThrottleKeys.LeaderReplicas, topic.Value.Leaders), SetOrDelete(ThrottleKeys.FollowerReplicas, topic.Value.Followers)]
        );
        foreach (var (topic, outcome) in await session.Admin.IncrementalAlterConfigsAsync(topics, cancellationToken: session.Stop))
        {
            if (outcome.Error is { ErrorCode: not ErrorCode.UnknownTopicOrPartition } error)
                throw new VerbException($"Failed to change the throttle of topic {topic.Name}: {error.Message}");
        }
        _brokers = plan.SetRates;
        if (session.Throttle is { } rate)
            await SetRateAsync(plan.SetRates, rate.ToString(CultureInfo.InvariantCulture));
        if (plan is { SetRates.Count: 0, ClearRates.Count: > 0 })
            session.Report.AddStep("Removed the throttle.");
    }

    private async Task SetRateAsync(IReadOnlyList<int> brokers, string rate)
    {
        if (brokers.Count > 0)
            await _throttles.AlterBrokersAsync(brokers, [SetOrDelete(ThrottleKeys.LeaderRate, rate), SetOrDelete(ThrottleKeys.FollowerRate, rate)]);
    }

    private static AlterConfig SetOrDelete(string key, string value) =>
        new(key, value.Length > 0 ? AlterConfigOperation.Set : AlterConfigOperation.Delete, value);
}
