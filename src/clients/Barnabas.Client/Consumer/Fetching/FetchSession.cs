using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Fetching;

/// <summary>The fetch parameters of one partition, and its state when the request was built.</summary>
internal readonly record struct FetchTarget(TopicPartition Partition, Uuid TopicId, long Offset, int LeaderEpoch, int PositionVersion, bool IsEndKnown);

/// <summary>
/// An incremental fetch session with one broker (KIP-227). After the first full request, only changes are sent. Guarded by the subscription lock.
/// </summary>
internal sealed class FetchSession
{
    private const int FinalEpoch = -1;
    private readonly Dictionary<TopicPartition, FetchTarget> _known = [];
    private readonly Dictionary<Uuid, string> _names = [];
    private int _sessionId;
    private int _epoch;

    public bool IsInFlight { get; set; }

    /// <summary>Whether the fetch in flight is expected to return records. Set only if the consumer's memory is short.</summary>
    public bool HasBacklog { get; set; }

    public long SentTimestamp { get; set; }

    public long NotBeforeTimestamp { get; set; }

    public int Failures { get; set; }

    /// <summary>The partitions covered by the in-flight request.</summary>
    public IReadOnlyDictionary<TopicPartition, FetchTarget> RequestedPartitions => _known;

    /// <summary>Whether every topic has an id, as required by version 13 and later.</summary>
    public bool CanUseTopicIds { get; private set; }

    public string? NameOf(Uuid topicId) => _names.GetValueOrDefault(topicId);

    public FetchRequest Build(List<FetchTarget> targets, ConsumerOptions options, FetchSizes sizes)
    {
        var ids = targets.TrueForAll(static target => target.TopicId != Uuid.Zero);
        // A session cannot change between names and ids.
        if (ids != CanUseTopicIds && _epoch > 0)
            ResetSession();
        // Incremental responses omit unchanged partitions, so a partition that was revoked and reassigned would never get its end offset.
        if (targets.Exists(target => !target.IsEndKnown && _known.ContainsKey(target.Partition)))
            _epoch = 0;
        CanUseTopicIds = ids;
        var request = new FetchRequest
        {
            MaxWaitMs = (int)options.FetchMaxWait.TotalMilliseconds,
            MinBytes = options.FetchMinBytes,
            MaxBytes = sizes.MaxBytes,
            IsolationLevel = (sbyte)options.IsolationLevel,
            SessionId = _sessionId,
            SessionEpoch = _epoch,
            RackId = options.ClientRack,
        };
        if (_epoch > 0)
            Forget(request, targets);
        else
            _known.Clear();

        Dictionary<string, FetchRequest.FetchTopic>? topics = null;
        foreach (var target in targets)
        {
            var same =
                _known.TryGetValue(target.Partition, out var before)
                && before.Offset == target.Offset
                && before.LeaderEpoch == target.LeaderEpoch
                && before.TopicId == target.TopicId;
            _known[target.Partition] = target;
            if (target.TopicId != Uuid.Zero)
                _names[target.TopicId] = target.Partition.Topic;
            if (same && _epoch > 0)
                continue;
            topics ??= new Dictionary<string, FetchRequest.FetchTopic>(StringComparer.Ordinal);
            if (!topics.TryGetValue(target.Partition.Topic, out var topic))
            {
                topics[target.Partition.Topic] = topic = new FetchRequest.FetchTopic { Topic = target.Partition.Topic, TopicId = target.TopicId };
                request.Topics.Add(topic);
            }

            topic.Partitions.Add(
                new FetchRequest.FetchPartition
                {
                    Partition = target.Partition.Partition,
                    CurrentLeaderEpoch = target.LeaderEpoch,
                    FetchOffset = target.Offset,
                    PartitionMaxBytes = sizes.MaxPartitionBytes,
                }
            );
        }

        return request;
    }

    /// <summary>Builds the request that closes the session on the broker. Returns null if there is no session.</summary>
    public FetchRequest? BuildClose(ConsumerOptions options) =>
        _sessionId == 0
            ? null
            : new FetchRequest
            {
                MaxWaitMs = 0,
                MinBytes = options.FetchMinBytes,
                MaxBytes = options.FetchMaxBytes,
                IsolationLevel = (sbyte)options.IsolationLevel,
                SessionId = _sessionId,
                SessionEpoch = FinalEpoch,
                RackId = options.ClientRack,
            };

    public void Completed(FetchResponse response)
    {
        Failures = 0;
        if (response.SessionId == 0)
        {
            ResetSession();
            return;
        }

        _sessionId = response.SessionId;
        _epoch = SessionEpoch.Next(_epoch);
    }

    /// <summary>Forces a full fetch, because the broker's session state is lost or unknown.</summary>
    public void Failed(ErrorCode code)
    {
        if (code == ErrorCode.FetchSessionIdNotFound)
            _sessionId = 0;
        _epoch = 0;
    }

    private void ResetSession() => (_sessionId, _epoch) = (0, 0);

    private void Forget(FetchRequest request, List<FetchTarget> targets)
    {
        var kept = 0;
        foreach (var target in targets)
        {
            if (_known.TryGetValue(target.Partition, out var before) && before.TopicId == target.TopicId)
                kept++;
        }

        if (kept == _known.Count)
            return;
        var wanted = targets.ToDictionary(static target => target.Partition);
        var topics = new Dictionary<(string, Uuid), FetchRequest.ForgottenTopic>();
        foreach (var (partition, known) in _known)
        {
            if (wanted.TryGetValue(partition, out var target) && target.TopicId == known.TopicId)
                continue;
            if (!topics.TryGetValue((partition.Topic, known.TopicId), out var topic))
            {
                topics[(partition.Topic, known.TopicId)] = topic = new FetchRequest.ForgottenTopic { Topic = partition.Topic, TopicId = known.TopicId };
                request.ForgottenTopicsData.Add(topic);
            }

            topic.Partitions.Add(partition.Partition);
            _known.Remove(partition);
        }
    }
}
