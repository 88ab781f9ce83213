using Barnabas.Cli.Framework;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Source;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Operations;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Verbs.Mirror.Migration.Copying;

/// <summary>
/// Stops a migration that includes topics which applications have written to on the target. The tasks already refuse to append to such a partition; this check
/// also covers idle topics, and runs before any topic setting or group offset is changed. Not thread-safe.
/// </summary>
internal sealed class MovedTopics : IAsyncDisposable
{
    private readonly FlowSession _session;
    private readonly ExclusiveTarget _target;

    public MovedTopics(MigrationCluster target, FlowSettings settings)
    {
        _session = new FlowSession(new FlowConfig(MirrorKeys.Source, settings.Source([], long.MaxValue)), target.Environment, _ => { }, NullLogger.Instance);
        _target = _session.Own(new ExclusiveTarget(_session));
    }

    /// <summary>Checks the topics that a plan resumes. <see cref="TopicReconciler"/> requires the others to be empty.</summary>
    /// <exception cref="VerbException">Another producer has written to one of them.</exception>
    public async Task RequireNoneAsync(TopicPlan plan, CancellationToken stop)
    {
        var resumed = plan.Targets.Values.ExceptBy(plan.New.Select(topic => topic.Name), topic => topic.Name);
        var partitions = resumed.SelectMany(topic => topic.Partitions, (topic, partition) => (partition, topic.Id)).ToDictionary();
        var moved = (await _target.FindSharedAsync(partitions, stop)).Select(partition => partition.Topic).Distinct().Order(StringComparer.Ordinal).ToList();
        if (moved.Count > 0)
        {
            throw new VerbException(
                $"Other producers have written to {Summaries.Count(moved.Count, "topic")} on the target: {Summaries.Of(moved)}. "
                    + "Copying more records would move groups past theirs. If such a topic has been cut over, leave it out with --exclude-topics. "
                    + "If those records are not needed, delete the topic on the target to copy it from the beginning."
            );
        }
    }

    public ValueTask DisposeAsync() => _session.DisposeAsync();
}
