using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>A topology resolved against the current topic metadata: the task count of each subtopology and the missing topics.</summary>
internal sealed record ConfiguredTopology
{
    /// <summary>The epoch of the topology.</summary>
    public required int Epoch { get; init; }

    /// <summary>The number of tasks of each subtopology, or null if source topics are missing or topics are incorrectly partitioned.</summary>
    public IReadOnlyDictionary<string, int>? TaskCounts { get; init; }

    /// <summary>The partition count of each internal topic.</summary>
    public IReadOnlyDictionary<string, int> InternalTopicPartitions { get; init; } = new Dictionary<string, int>();

    /// <summary>The internal topics to create.</summary>
    public IReadOnlyList<CreateTopicsRequest.CreatableTopic> MissingTopics { get; init; } = [];

    /// <summary>The reason that tasks cannot be assigned, or null if they can.</summary>
    public (StreamsStatus Status, string Detail)? Problem { get; init; }

    /// <summary>Whether tasks can be assigned.</summary>
    public bool IsReady => Problem is null && TaskCounts is not null;
}
