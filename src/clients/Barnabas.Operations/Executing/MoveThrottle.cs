using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Operations.Health;
using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Operations.Executing;

/// <summary>Applies a <see cref="ThrottlePlan"/>. Not thread-safe.</summary>
internal sealed class MoveThrottle(ChangeSession session)
{
    private IReadOnlyList<int> _brokers = [];

    /// <summary>Returns the finding for rates that other tools have set. A rate above <c>--throttle</c> is a blocker.</summary>
    public Finding? CheckForeignRates(ClusterState cluster, IReadOnlyList<PartitionMove> moves)
    {
        if (session.Throttle is not { } rate || !cluster.Brokers.Values.Any(broker => broker.Rates is { IsMarked: false }))
            return null;
        var foreign = ThrottlePlan.Create(cluster, moves, _brokers).ForeignRates;
        var faster = foreign.Where(id => cluster.Brokers[id].Rates is { } rates && Math.Max(rates.Leader, rates.Follower) > rate).ToList();
        var remedy = $"If no other tool needs the rate, run: {ThrottleKeys.DeleteRatesCommand}";
        return Finding.ForNodes(Severity.Critical, "foreign-throttle", "Brokers with an existing throttle rate above --throttle", faster, remedy)
            ?? Finding.ForNodes(Severity.Warning, "foreign-throttle", "Brokers that keep their existing throttle rate instead of --throttle", foreign, remedy);
    }

    /// <summary>Throttles the given moves if the command has a throttle, and removes the throttles of earlier batches and runs.</summary>
    public async Task ApplyAsync(ClusterState cluster, IReadOnlyList<PartitionMove> moves)
    {
        var plan = ThrottlePlan.Create(cluster, session.Throttle is null ? [] : moves, _brokers);
        await SetRatesAsync(plan.ClearRates, "", "");
        var topics = plan.Topics.ToDictionary(
            topic => new ConfigResource(ConfigResourceType.Topic, topic.Key),
            IReadOnlyList<AlterConfig> (topic) =>
                [SetOrDelete(ThrottleKeys.LeaderReplicas, topic.Value.Leaders), SetOrDelete(ThrottleKeys.FollowerReplicas, topic.Value.Followers)]
        );
        foreach (var (topic, outcome) in await session.Admin.IncrementalAlterConfigsAsync(topics, cancellationToken: session.Stop))
        {
            if (outcome.Error is { ErrorCode: not ErrorCode.UnknownTopicOrPartition } error)
                throw new OperationException(
                    $"Failed to change the throttle of topic {topic.Name}: {error.Message}"
                        + (error.ErrorCode == ErrorCode.TopicAuthorizationFailed ? " The principal needs AlterConfigs on the topic." : "")
                );
        }
        _brokers = plan.SetRates;
        if (session.Throttle is { } rate && ThrottleRates.Marked(rate) is var (leader, follower))
            await SetRatesAsync(plan.SetRates, leader.ToString(CultureInfo.InvariantCulture), follower.ToString(CultureInfo.InvariantCulture));
        if (plan is { SetRates.Count: 0, ClearRates.Count: > 0 })
            session.Report.AddStep("Removed the throttle.");
    }

    private async Task SetRatesAsync(IReadOnlyList<int> brokers, string leader, string follower)
    {
        if (brokers.Count > 0)
            await session.Admin.AlterLiveBrokersAsync(
                brokers,
                [SetOrDelete(ThrottleKeys.LeaderRate, leader), SetOrDelete(ThrottleKeys.FollowerRate, follower)],
                session.Stop
            );
    }

    private static AlterConfig SetOrDelete(string key, string value) =>
        new(key, value.Length > 0 ? AlterConfigOperation.Set : AlterConfigOperation.Delete, value);
}
