using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Membership.ServerSide;

/// <summary>
/// Resolves assigned topic ids to names. Most are in the cached metadata; topics matched by a server-side pattern are looked up in the background. Only the
/// poll may call <see cref="Find"/>.
/// </summary>
internal sealed class TopicIdResolver(ConsumerContext context)
{
    private const short LowestVersionOfTopicIds = 12;
    private readonly Dictionary<Uuid, string> _names = [];
    private Task<Dictionary<Uuid, string>> _lookup = Task.FromResult(new Dictionary<Uuid, string>());
    private long _notBeforeTimestamp;

    /// <summary>Returns the topic name, or null if it is not resolved yet.</summary>
    public string? Find(Uuid topicId)
    {
        ApplyLookupResult();
        if (context.Cluster.Metadata.Current.FindTopic(topicId) is { } topic)
            _names[topicId] = topic.Name;
        return _names.GetValueOrDefault(topicId);
    }

    /// <summary>Evicts topics that are no longer assigned.</summary>
    public void KeepOnly(IEnumerable<Uuid> topicIds)
    {
        var kept = topicIds.ToHashSet();
        foreach (var id in _names.Keys.Where(id => !kept.Contains(id)).ToList())
            _names.Remove(id);
    }

    /// <summary>Starts a lookup of unresolved ids and wakes the poll when it completes.</summary>
    public void StartLookup(IReadOnlyCollection<Uuid> topicIds)
    {
        if (topicIds.Count == 0 || !_lookup.IsCompleted || context.Time.GetTimestamp() < _notBeforeTimestamp)
            return;
        _notBeforeTimestamp = context.TimestampAfter(context.Options.RetryBackoff);
        _lookup = LookUpAsync(topicIds, context.Stopping.Token);
    }

    public Task StopAsync() => _lookup;

    private void ApplyLookupResult()
    {
        if (!_lookup.IsCompletedSuccessfully)
            return;
        foreach (var (id, name) in _lookup.Result)
            _names[id] = name;
    }

    // Never faults. Unresolved ids are retried later.
    private async Task<Dictionary<Uuid, string>> LookUpAsync(IReadOnlyCollection<Uuid> topicIds, CancellationToken cancellationToken)
    {
        var names = new Dictionary<Uuid, string>();
        try
        {
            var connection = await context.Cluster.ConnectToAnyAsync(cancellationToken);
            var request = new MetadataRequest
            {
                AllowAutoTopicCreation = false,
                Topics = [.. topicIds.Select(static id => new MetadataRequest.MetadataRequestTopic { TopicId = id, Name = null })],
            };
            var response = await connection.SendAsync(request, connection.Versions.Choose(ApiKey.Metadata, LowestVersionOfTopicIds), cancellationToken);
            foreach (var topic in response.Topics)
            {
                if (topic is { ErrorCode: ErrorCode.None, Name: { } name })
                    names[topic.TopicId] = name;
            }
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            ConsumerLogMessages.TopicIdsNotResolved(context.Logger, string.Join(", ", topicIds), error.Message);
        }

        context.Signal.Set();
        return names;
    }
}
