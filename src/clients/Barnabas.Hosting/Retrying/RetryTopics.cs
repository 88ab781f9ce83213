using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Hosting.Retrying;

/// <summary>Finds and creates a handler's retry topics.</summary>
internal static class RetryTopics
{
    private const string MaxMessageBytes = "max.message.bytes";

    // The error and retry headers.
    private const int AddedBytes = 32 * 1024;

    // How long a record survives after it is due.
    private static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    /// <summary>
    /// Creates the missing topics, and returns all of them. Those of delays that were removed are included, because they can still have records.
    /// </summary>
    /// <exception cref="KafkaException">The cluster is unreachable, or a topic could not be created.</exception>
    public static async Task<List<string>> EnsureAsync(AdminClient admin, RetryRouting routing, CancellationToken cancellationToken)
    {
        var listed = await admin.ListTopicsAsync(cancellationToken: cancellationToken);
        var existing = listed.Select(static topic => topic.Name).Where(name => routing.StageOf(name) is not null).ToList();
        List<NewTopic> missing = [];
        foreach (var origin in routing.Origins)
        {
            var stages = Enumerable.Range(1, routing.Delays.Count).Select(number => new RetryStage(origin, number));
            if (stages.Where(stage => !existing.Contains(routing.NameOf(stage))).ToList() is not { Count: > 0 } absent)
                continue;
            var (partitions, maxBytes) = await DescribeAsync(admin, origin, cancellationToken);
            missing.AddRange(absent.Select(stage => Define(routing.NameOf(stage), partitions, maxBytes, routing.Delays[stage.Number - 1])));
        }

        foreach (var (name, outcome) in await admin.CreateTopicsAsync(missing, cancellationToken: cancellationToken))
        {
            if (outcome.Error is { ErrorCode: not ErrorCode.TopicAlreadyExists } error)
                throw new KafkaException(
                    error.ErrorCode,
                    $"Failed to create the retry topic {name}. Create it, or allow the application to. {error.Message}",
                    error
                );
        }

        return [.. existing, .. missing.Select(static topic => topic.Name)];
    }

    private static NewTopic Define(string name, int partitions, long? maxBytes, TimeSpan delay)
    {
        var configs = new Dictionary<string, string?> { ["cleanup.policy"] = "delete", ["retention.ms"] = Text((long)(delay + Retention).TotalMilliseconds) };
        if (maxBytes is { } bytes)
            configs[MaxMessageBytes] = Text(Math.Min(bytes + AddedBytes, int.MaxValue));
        return new()
        {
            Name = name,
            PartitionCount = partitions,
            Configs = configs,
        };
    }

    // The cluster's defaults apply if the topic does not exist yet, or the application may not describe its configuration.
    private static async Task<(int Partitions, long? MaxBytes)> DescribeAsync(AdminClient admin, string topic, CancellationToken cancellationToken)
    {
        var described = (await admin.DescribeTopicsAsync([topic], cancellationToken: cancellationToken))[topic];
        var configs = (await admin.DescribeConfigsAsync([new(ConfigResourceType.Topic, topic)], cancellationToken: cancellationToken)).Values.Single();
        var size = configs.IsSuccess ? configs.Value.FirstOrDefault(static entry => entry.Name == MaxMessageBytes)?.Value : null;
        return (described.IsSuccess ? described.Value.Partitions.Count : -1, long.TryParse(size, CultureInfo.InvariantCulture, out var bytes) ? bytes : null);
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
