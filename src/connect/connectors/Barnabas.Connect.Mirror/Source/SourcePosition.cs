using System.Collections;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Connect.Records;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>
/// The source offset of one record: Apache Kafka's <c>offset</c>, and the <c>topic_id</c> and <c>leader_epoch</c> that reveal a log that was re-created or
/// truncated while the task was stopped. It also carries the <see cref="LossHistory"/>. Apache Kafka ignores the additional fields.
/// It is a view instead of a dictionary, because every record has one.
/// </summary>
internal sealed class SourcePosition(LogPass pass, long offset, int leaderEpoch) : ILiveSourceOffset
{
    private const string OffsetField = "offset";
    private const string TopicIdField = "topic_id";
    private const string LeaderEpochField = "leader_epoch";

    public LogPass Pass => pass;

    public long Offset => offset;

    /// <summary>The record's timestamp if its latency is measured, and otherwise -1.</summary>
    public long SampledTimestamp { get; set; } = -1;

    public int Count => 1 + (pass.TopicIdText is null ? 0 : 1) + (leaderEpoch < 0 ? 0 : 1) + LossHistory.FieldsOf(pass.Partition).Count();

    public IEnumerable<string> Keys => this.Select(pair => pair.Key);

    public IEnumerable<object?> Values => this.Select(pair => pair.Value);

    public object? this[string key] => TryGetValue(key, out var value) ? value : throw new KeyNotFoundException(key);

    /// <summary>The offset at which to resume, and the ID of its topic or zero; null if no offset is stored.</summary>
    public static (long Next, Uuid TopicId)? Parse(IReadOnlyDictionary<string, object?>? stored) =>
        stored?.GetValueOrDefault(OffsetField) is long and >= -1 and var last
            ? ((long)last + 1, Uuid.TryParse(stored.GetValueOrDefault(TopicIdField) as string, out var id) ? id : Uuid.Zero)
            : null;

    /// <summary>The leader epoch of a stored offset, or -1.</summary>
    public static int LeaderEpochOf(IReadOnlyDictionary<string, object?>? stored) =>
        stored?.GetValueOrDefault(LeaderEpochField) is long epoch and >= 0 and <= int.MaxValue ? (int)epoch : -1;

    public bool ContainsKey(string key) => TryGetValue(key, out _);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out object? value)
    {
        value = key switch
        {
            OffsetField => offset,
            TopicIdField => pass.TopicIdText,
            LeaderEpochField when leaderEpoch >= 0 => leaderEpoch,
            _ => LossHistory.FieldsOf(pass.Partition).FirstOrDefault(counter => counter.Key == key).Value,
        };
        return value is not null;
    }

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator()
    {
        yield return new(OffsetField, offset);
        if (pass.TopicIdText is { } id)
            yield return new(TopicIdField, id);
        if (leaderEpoch >= 0)
            yield return new(LeaderEpochField, leaderEpoch);
        foreach (var counter in LossHistory.FieldsOf(pass.Partition))
            yield return counter;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
