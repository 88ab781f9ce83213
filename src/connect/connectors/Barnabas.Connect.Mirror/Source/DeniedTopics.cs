using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>Pauses the source topics that a task is not authorized to read, reports them, and retries them periodically. Not thread-safe.</summary>
internal sealed class DeniedTopics(FlowSession session, ILookup<string, TopicPartition> partitions, PausedPartitions paused)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Schedule _retries = new(RetryInterval, session.Time);
    private readonly HashSet<string> _denied = [];
    private string[] _retried = [];

    public void Add(string topic)
    {
        _denied.Add(topic);
        paused.Add(PauseReason.ReadDenied, partitions[topic]);
        SetWarning(topic, $"Not authorized to read topic {topic} on cluster {session.Source.Alias}. Its replication resumes when Read is granted.");
    }

    /// <summary>Resumes the denied topics. An idle topic returns no records, so its warning is cleared after one interval without a denial.</summary>
    public void RetryIfDue()
    {
        if (!_retries.TryBegin())
            return;
        foreach (var topic in _retried.Except(_denied))
            SetWarning(topic, null);
        _retried = [.. _denied];
        _denied.Clear();
        paused.Remove(PauseReason.ReadDenied, _retried.SelectMany(topic => partitions[topic]));
    }

    private void SetWarning(string topic, string? problem) => session.Warnings.Set($"denied {topic}", problem);
}
