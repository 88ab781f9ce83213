using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Framework;

/// <summary>Parses partition arguments: <c>topic</c> for all partitions, or <c>topic:0,1</c> for specific ones.</summary>
internal static class TopicPartitions
{
    /// <summary>Resolves the arguments to a list of partitions.</summary>
    /// <exception cref="VerbException">An argument is malformed.</exception>
    /// <exception cref="KafkaException">A topic does not exist.</exception>
    public static async Task<List<TopicPartition>> ResolveAsync(AdminClient admin, IReadOnlyList<string> arguments, TimeSpan timeout, CancellationToken stop)
    {
        var partitions = arguments.Where(argument => argument.Contains(':', StringComparison.Ordinal)).SelectMany(Parse).ToList();
        var topics = arguments.Where(argument => !argument.Contains(':', StringComparison.Ordinal)).ToList();
        if (topics.Count > 0)
            foreach (var (topic, described) in await admin.DescribeTopicsAsync(topics, timeout: timeout, cancellationToken: stop))
                partitions.AddRange(described.Value.Partitions.Select(partition => new TopicPartition(topic, partition.Partition)));
        return partitions;
    }

    /// <summary>Fails fast if any partition does not exist. A client would otherwise wait for it to appear.</summary>
    /// <exception cref="KafkaException">A topic or partition does not exist.</exception>
    public static async Task RequireAsync(AdminClient admin, IReadOnlyCollection<TopicPartition> partitions, TimeSpan? timeout, CancellationToken stop)
    {
        if (partitions.Count == 0)
            return;
        var described = await admin.DescribeTopicsAsync(
            [.. partitions.Select(partition => partition.Topic).Distinct()],
            timeout: timeout,
            cancellationToken: stop
        );
        var topics = described
            .Where(topic => topic.Value.Error is { ErrorCode: ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException })
            .Select(topic => topic.Key)
            .ToList();
        if (topics.Count > 0)
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic not found: {string.Join(", ", topics)}");
        var missing = partitions.Where(partition => !described[partition.Topic].Value.Partitions.Any(known => known.Partition == partition.Partition)).ToList();
        if (missing.Count > 0)
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"The partitions \"{string.Join(", ", missing)}\" do not exist");
    }

    /// <summary>The partitions of <c>topic:0,1</c>.</summary>
    public static IEnumerable<TopicPartition> Parse(string argument)
    {
        var parts = argument.Split(':');
        if (parts.Length != 2)
            throw new VerbException($"Invalid topic arg '{argument}', expected topic name and partitions");
        return parts[1]
            .Split(',')
            .Select(text =>
                int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
                    ? new TopicPartition(parts[0], partition)
                    : throw new VerbException($"Invalid partition '{text}' specified in topic arg '{argument}''")
            );
    }

    /// <summary>Formats partitions as <c>a:0,1;b:2</c>.</summary>
    public static string Format(IReadOnlyList<TopicPartition> partitions) =>
        string.Join(
            ';',
            partitions
                .GroupBy(partition => partition.Topic)
                .OrderBy(topic => topic.Key, StringComparer.Ordinal)
                .Select(topic => $"{topic.Key}:{string.Join(',', topic.Select(partition => partition.Partition).Order())}")
        );
}
