using Barnabas.Client.Admin;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Requests;

/// <summary>
/// The steps with which consumers have started, which show why one receives nothing. It keeps the first occurrence of each step per connection, until that has
/// not been repeated for 15 minutes, or newer ones displace it. Produce, Fetch and regular heartbeats never use it. Thread-safe.
/// </summary>
internal sealed class ConsumerStarts(TimeProvider time)
{
    /// <summary>The requests of tools name more topics than those of a consumer. They would displace the other steps.</summary>
    public const int MaxTopicsPerRequest = 8;

    private const int MaxEntries = 500;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(15);

    private readonly OrderedDictionary<Key, Entry> _entries = [];

    /// <summary>Keeps a coordinator lookup, unless the client has the default ID of a tool. Consumers with such an ID join even without a topic.</summary>
    public void AddLookup(RequestContext context, string group)
    {
        if (context.ClientId is { } id and not "barnabas" && !id.Contains("adminclient", StringComparison.Ordinal))
            Add(context, ConsumerStep.FoundGroup, group, "");
    }

    public bool HasJoined(RequestContext context, string group)
    {
        lock (_entries)
            return _entries.ContainsKey(KeyOf(context, ConsumerStep.Joined, group, ""));
    }

    /// <summary>Keeps a step. See <see cref="ConsumerEvent"/> for the parameters. The topic ID is zero for a topic that could not be resolved.</summary>
    public void Add(RequestContext context, ConsumerStep step, string group, string topic, Uuid topicId = default, long offsets = -1)
    {
        var (key, now) = (KeyOf(context, step, group, topic), time.GetTimestamp());
        lock (_entries)
        {
            if (_entries.TryGetValue(key, out var known))
            {
                known.LastAt = now;
                return;
            }
            if (_entries.Count == MaxEntries)
                _entries.RemoveAt(0);
            _entries.Add(key, new(ClientEvidence.Identify(context.ClientId, context.Principal, context.ClientAddress), topicId, offsets, now) { LastAt = now });
        }
    }

    /// <summary>Returns the steps of the clients that the caller may identify, in the groups that it may describe.</summary>
    public List<ConsumerEvent> DescribeFor(EvidenceReader caller, TopicsImage topics)
    {
        List<KeyValuePair<Key, Entry>> entries;
        lock (_entries)
            entries = [.. _entries.Where(pair => time.GetElapsedTime(pair.Value.LastAt) < Lifetime)];
        return
        [
            .. from pair in entries
            let key = pair.Key
            let entry = pair.Value
            where caller.MayIdentify(entry.Client.Principal) && (key.Group.Length == 0 || caller.MayDescribe(ResourceType.Group, key.Group))
            let isVisible = key.Topic.Length > 0
                && (entry.TopicId == Uuid.Zero || topics.Find(entry.TopicId) is not null)
                && caller.MayDescribe(ResourceType.Topic, key.Topic)
            where isVisible || key.Group.Length > 0
            select new ConsumerEvent(
                key.Step,
                entry.Client.ToString(),
                key.Group,
                isVisible ? key.Topic : "",
                isVisible ? entry.Offsets : -1,
                (long)time.GetElapsedTime(entry.FirstAt).TotalMilliseconds
            ),
        ];
    }

    private static Key KeyOf(RequestContext context, ConsumerStep step, string group, string topic) =>
        new(context.Connection.Id, step, ClientEvidence.Printable(group), ClientEvidence.Printable(topic));

    private readonly record struct Key(long Connection, ConsumerStep Step, string Group, string Topic);

    private sealed record Entry(ClientIdentity Client, Uuid TopicId, long Offsets, long FirstAt)
    {
        public long LastAt { get; set; }
    }
}
