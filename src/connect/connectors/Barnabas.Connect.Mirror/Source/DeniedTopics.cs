using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>Tracks the source topics that a task is not authorized to read, reports them, and decides when to retry them. Not thread-safe.</summary>
internal sealed class DeniedTopics(string cluster, StatusWarnings warnings, TimeProvider time)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Schedule _retries = new(RetryInterval, time);
    private readonly HashSet<string> _paused = [];
    private string[] _retried = [];

    /// <summary>Returns the topics of an authorization error. The consumer names them only in the message, in Kafka's format.</summary>
    public static string[] NamedBy(KafkaException error) =>
        error.ErrorCode == ErrorCode.TopicAuthorizationFailed && error.Message.Split('[', ']') is [_, var names, _] ? names.Split(", ") : [];

    public void Add(string topic)
    {
        _paused.Add(topic);
        SetWarning(topic, $"Not authorized to read topic {topic} on cluster {cluster}. Its replication resumes when Read is granted.");
    }

    /// <summary>Returns the topics to resume now. An idle topic returns no records, so its warning is cleared after one interval without a denial.</summary>
    public string[] TakeDue()
    {
        if (!_retries.TryBegin())
            return [];
        foreach (var topic in _retried.Except(_paused))
            SetWarning(topic, null);
        _retried = [.. _paused];
        _paused.Clear();
        return _retried;
    }

    private void SetWarning(string topic, string? problem) => warnings.Set($"denied {topic}", problem);
}
