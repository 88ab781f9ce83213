using MQTTnet;

namespace Barnabas.Connect.Mqtt.Source;

/// <summary>
/// Recognizes the retained messages that an MQTT 3.1.1 server sends again when one connection repeats the subscriptions of a resumed session.
/// Omitting SUBSCRIBE is not safe, because the server does not report which subscriptions the session has.
/// </summary>
internal sealed class RetainedReplays
{
    private const int MaxTopicCharacters = 4 * 1024 * 1024;

    private readonly HashSet<string> _topics = [];
    private volatile string[]? _newFilters;
    private int _topicCharacters;

    /// <summary>Called before SUBSCRIBE is sent. The retained messages of <paramref name="newFilters"/> are not replays.</summary>
    public void Expect(IEnumerable<string> newFilters) => _newFilters = [.. newFilters];

    /// <summary>
    /// Whether a message is a retained message that the repeated SUBSCRIBE made the server send again. Returns true at most once per topic, because SUBSCRIBE
    /// adds only one copy. If another copy was still queued in the session, one of the two is therefore kept. Calls must not overlap.
    /// </summary>
    public bool IsReplay(MqttApplicationMessage message)
    {
        if (!message.Retain || message.Dup || _newFilters is not { } newFilters || _topicCharacters > MaxTopicCharacters)
            return false;
        if (newFilters.Any(filter => MqttTopicFilterComparer.Compare(message.Topic, filter) == MqttTopicFilterCompareResult.IsMatch))
            return false;
        if (!_topics.Add(message.Topic))
            return false;
        _topicCharacters += message.Topic.Length;
        return true;
    }
}
