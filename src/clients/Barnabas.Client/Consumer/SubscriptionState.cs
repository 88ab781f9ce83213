using System.Text.RegularExpressions;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer;

/// <summary>The subscription and assignment. All members but the lock itself and <see cref="IncludesTopic"/> are guarded by <see cref="Gate"/>.</summary>
internal sealed class SubscriptionState
{
    private readonly Dictionary<TopicPartition, PartitionState> _assigned = [];

    // The local equivalent of ServerPattern; null if it has none.
    private Regex? _serverRegex;

    public Lock Gate { get; } = new();

    /// <summary>Topics subscribed to: by name, or those that match <see cref="Pattern"/>.</summary>
    public HashSet<string> Topics { get; private set; } = new(StringComparer.Ordinal);

    public Regex? Pattern { get; private set; }

    /// <summary>The pattern that the coordinator resolves (KIP-848).</summary>
    public SubscriptionPattern? ServerPattern { get; private set; }

    public IRebalanceListener? Listener { get; private set; }

    /// <summary>Whether the group assigns the partitions.</summary>
    public bool IsSubscribed => Pattern is not null || ServerPattern is not null || Topics.Count > 0;

    /// <summary>Whether the partitions were assigned manually.</summary>
    public bool IsManual { get; private set; }

    /// <summary>Whether the topic is subscribed to or manually assigned. Takes the lock.</summary>
    public bool IncludesTopic(string topic)
    {
        lock (Gate)
            return Topics.Contains(topic) || (IsManual && _assigned.Keys.Any(partition => partition.Topic == topic));
    }

    public Dictionary<TopicPartition, PartitionState>.ValueCollection Assigned => _assigned.Values;

    public PartitionState? Find(TopicPartition partition) => _assigned.GetValueOrDefault(partition);

    public PartitionState Get(TopicPartition partition) =>
        Find(partition) ?? throw new InvalidOperationException($"No current assignment for partition {partition}");

    public List<TopicPartition> Partitions() => [.. _assigned.Keys];

    public bool Subscribe(IEnumerable<string> topics, IRebalanceListener? listener)
    {
        RequireNotManual();
        Pattern = null;
        ServerPattern = null;
        Listener = listener;
        var hasChanged = ChangeTopics(topics);
        MarkUnsubscribed();
        return hasChanged;
    }

    public void Subscribe(Regex pattern, IRebalanceListener? listener)
    {
        RequireNotManual();
        Pattern = pattern;
        ServerPattern = null;
        Listener = listener;
        Topics = new HashSet<string>(StringComparer.Ordinal);
        MarkUnsubscribed();
    }

    public void Subscribe(SubscriptionPattern pattern, IRebalanceListener? listener)
    {
        RequireNotManual();
        Pattern = null;
        ServerPattern = pattern;
        _serverRegex = pattern.ToRegex();
        Listener = listener;
        Topics = new HashSet<string>(StringComparer.Ordinal);
        MarkUnsubscribed();
    }

    /// <summary>Sets the topics and returns true if they changed.</summary>
    public bool ChangeTopics(IEnumerable<string> topics)
    {
        var changed = new HashSet<string>(topics, StringComparer.Ordinal);
        if (changed.SetEquals(Topics))
            return false;
        Topics = changed;
        return true;
    }

    public void Unsubscribe()
    {
        Pattern = null;
        ServerPattern = null;
        Listener = null;
        IsManual = false;
        Topics = new HashSet<string>(StringComparer.Ordinal);
        _assigned.Clear();
    }

    public void AssignManually(IEnumerable<TopicPartition> partitions)
    {
        if (IsSubscribed)
            throw new InvalidOperationException("Subscription to topics, partitions and pattern are mutually exclusive");
        IsManual = true;
        Replace(partitions);
    }

    /// <summary>Replaces the assignment. Retained partitions keep their state.</summary>
    public void Replace(IEnumerable<TopicPartition> partitions)
    {
        var wanted = partitions.ToHashSet();
        foreach (var gone in _assigned.Keys.Where(partition => !wanted.Contains(partition)).ToList())
            _assigned.Remove(gone);
        foreach (var partition in wanted)
            _assigned.TryAdd(partition, new PartitionState(partition));
        MarkUnsubscribed();
    }

    // With KIP-848, the assignment follows a new subscription only after one or more heartbeats.
    private void MarkUnsubscribed()
    {
        foreach (var state in _assigned.Values)
        {
            var topic = state.Partition.Topic;
            var isIncluded = ServerPattern is not null ? _serverRegex?.IsMatch(topic) ?? true : Pattern?.IsMatch(topic) ?? Topics.Contains(topic);
            state.IsUnsubscribed = IsSubscribed && !isIncluded;
        }
    }

    private void RequireNotManual()
    {
        if (IsManual)
            throw new InvalidOperationException("Subscription to topics, partitions and pattern are mutually exclusive");
    }
}
