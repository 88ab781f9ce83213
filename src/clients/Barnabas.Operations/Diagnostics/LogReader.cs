using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Operations.Diagnostics;

/// <summary>Reads topics and their offsets. Each step sends one request per broker, or one per 2,000 partitions. Thread-safe.</summary>
internal sealed class LogReader(AdminClient admin, TimeSpan timeout, Action<ReadFailure> onFailure)
{
    /// <summary>Describes topics, without their offsets. A topic that cannot be described is reported as a failure, and is missing from the result.</summary>
    /// <param name="names">The topics.</param>
    /// <param name="group">The group whose description has revealed the names, or null if the user has given them.</param>
    /// <param name="readsCleanupPolicy">Whether <see cref="TopicFacts.IsCompacted"/> is needed.</param>
    /// <param name="stop">Cancels the reading.</param>
    public async Task<List<TopicFacts>> DescribeAsync(IReadOnlyCollection<string> names, string? group, bool readsCleanupPolicy, CancellationToken stop)
    {
        var topics = new List<TopicFacts>();
        foreach (var (name, outcome) in await admin.DescribeTopicsAsync(names, includeAuthorizedOperations: true, timeout: timeout, cancellationToken: stop))
        {
            if (outcome.Error is null)
                topics.Add(
                    new(name, [.. outcome.Value.Partitions.Select(one => ToFacts(name, one))]) { AuthorizedOperations = outcome.Value.AuthorizedOperations }
                );
            else if (outcome.Error.ErrorCode is ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException)
                topics.Add(new(name, []));
            else if (group is not null && outcome.Error.ErrorCode == ErrorCode.TopicAuthorizationFailed)
                onFailure(ReadFailure.OfHiddenTopics(group));
            else
                onFailure(new($"topic {name}", outcome.Error.ErrorCode, outcome.Error.Message));
        }

        var needed = topics.Where(topic =>
            topic.Partitions.Any(one => one.Isr.Count < one.Replicas.Count)
            || (readsCleanupPolicy && topic.Partitions.Count > 0 && !topic.Denies(AclOperation.DescribeConfigs))
        );
        var configs = await admin.DescribeConfigsAsync([.. needed.Select(ResourceOf)], timeout: timeout, cancellationToken: stop);
        Report("the configuration of a topic", configs.Values);
        return topics.ConvertAll(topic =>
            topic with
            {
                MinIsr = int.TryParse(ValueOf(topic, "min.insync.replicas"), CultureInfo.InvariantCulture, out var minIsr) ? minIsr : topic.MinIsr,
                IsCompacted = ValueOf(topic, "cleanup.policy")?.Contains("compact", StringComparison.Ordinal) == true,
            }
        );

        string? ValueOf(TopicFacts topic, string key) =>
            configs.TryGetValue(ResourceOf(topic), out var config) && config.IsSuccess ? config.Value.FirstOrDefault(entry => entry.Name == key)?.Value : null;
    }

    /// <summary>Reads the offsets of the online partitions into <see cref="PartitionFacts.Latest"/>. The first call also sets the earlier offsets.</summary>
    public async Task<List<TopicFacts>> AddOffsetsAsync(List<TopicFacts> topics, bool isFirst, CancellationToken stop)
    {
        // A partition that has timed out is not requested again.
        var online = topics
            .SelectMany(topic => topic.Partitions)
            .Where(one => isFirst ? one.Leader is not null : one.Earlier is not null)
            .Select(one => one.Id);
        var starts = await ListAsync(online, OffsetSpec.Earliest, IsolationLevel.ReadUncommitted, stop);
        var ends = await ListAsync(starts.Keys, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, stop);
        var stable = await ListAsync(ends.Keys, OffsetSpec.Latest, IsolationLevel.ReadCommitted, stop);
        return Change(topics, one =>
        {
            var log = stable.TryGetValue(one.Id, out var offset) ? new LogOffsets(starts[one.Id], ends[one.Id], Math.Min(offset, ends[one.Id])) : null;
            return one with { Earlier = isFirst ? log : one.Earlier, Latest = log };
        });
    }

    /// <summary>Reads <see cref="PartitionFacts.OldRecordsEnd"/> of the partitions on which a group has not advanced.</summary>
    public async Task<List<TopicFacts>> AddRecordAgesAsync(List<TopicFacts> topics, List<GroupHistory> groups, DateTimeOffset now, CancellationToken stop)
    {
        var stalled = topics.SelectMany(topic => topic.Partitions).Where(one => groups.Exists(group => ProgressRules.IsStalled(group, one)));
        var since = OffsetSpec.ForTimestamp((now - ProgressRules.MaxCommitInterval).ToUnixTimeMilliseconds());
        var recent = await ListAsync(stalled.Select(one => one.Id), since, IsolationLevel.ReadUncommitted, stop);
        return Change(topics, one => recent.TryGetValue(one.Id, out var offset) ? one with { OldRecordsEnd = offset < 0 ? one.Earlier!.End : offset } : one);
    }

    /// <summary>Looks for a typing error in the names of the topics that have never had a record.</summary>
    /// <exception cref="KafkaException">The topics cannot be listed.</exception>
    public async Task<List<TopicFacts>> AddSimilarNamesAsync(List<TopicFacts> topics, CancellationToken stop)
    {
        if (topics.Count == 0 || !(topics.TrueForAll(topic => topic.IsUnused) || topics.Exists(topic => topic.Partitions.Count == 0)))
            return topics;
        var others = (await admin.ListTopicsAsync(timeout: timeout, cancellationToken: stop))
            .Select(listing => listing.Name)
            .Except(topics.Where(topic => topic.IsUnused).Select(topic => topic.Name))
            .ToList();
        return topics.ConvertAll(topic => topic with { SimilarName = others.Find(other => IsSimilar(topic.Name, other)) });
    }

    /// <summary>Returns the offline partitions of the offsets topic, whose groups no broker lists.</summary>
    /// <exception cref="KafkaException">The topics cannot be listed.</exception>
    public async Task<List<TopicPartition>> FindOfflineCoordinatorsAsync(CancellationToken stop)
    {
        const string name = "__consumer_offsets";
        // Describing a topic that the principal cannot list would be recorded as a denial.
        if (!(await admin.ListTopicsAsync(includeInternal: true, timeout: timeout, cancellationToken: stop)).Any(listing => listing.Name == name))
            return [];
        var topic = (await admin.DescribeTopicsAsync([name], timeout: timeout, cancellationToken: stop))[name].Value;
        return [.. topic.Partitions.Where(one => one.Leader is null).Select(one => new TopicPartition(name, one.Partition))];
    }

    // Names that differ only in a number, such as those of numbered topics, are not typing errors.
    private static bool IsSimilar(string name, string other) =>
        name.Length >= 4
        && !name.Where(c => !char.IsDigit(c)).SequenceEqual(other.Where(c => !char.IsDigit(c)))
        && UnknownKeys.Distance(name.ToUpperInvariant(), other.ToUpperInvariant(), 2) <= (name.Length < 6 ? 1 : 2);

    public static List<TopicFacts> Change(List<TopicFacts> topics, Func<PartitionFacts, PartitionFacts> change) =>
        topics.ConvertAll(topic => topic with { Partitions = [.. topic.Partitions.Select(change)] });

    private static ConfigResource ResourceOf(TopicFacts topic) => new(ConfigResourceType.Topic, topic.Name);

    private static PartitionFacts ToFacts(string topic, PartitionDescription partition) =>
        new(
            new(topic, partition.Partition),
            partition.Leader?.Id,
            [.. partition.Replicas.Select(node => node.Id)],
            [.. partition.InSyncReplicas.Select(node => node.Id)]
        );

    private async Task<Dictionary<TopicPartition, long>> ListAsync(
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec,
        IsolationLevel isolation,
        CancellationToken stop
    )
    {
        var listed = await admin.ListOffsetsAsync(partitions.ToDictionary(partition => partition, _ => spec), isolation, timeout, stop);
        Report($"the offsets of {Summaries.Of(listed.Where(entry => !entry.Value.IsSuccess).Select(entry => entry.Key))}", listed.Values);
        return listed.Where(entry => entry.Value.IsSuccess).ToDictionary(entry => entry.Key, entry => entry.Value.Value.Offset);
    }

    private void Report<T>(string part, IEnumerable<Outcome<T>> outcomes)
    {
        if (outcomes.Select(outcome => outcome.Error).FirstOrDefault(error => error is not null) is { } first)
            onFailure(new(part, first.ErrorCode, first.Message));
    }
}
