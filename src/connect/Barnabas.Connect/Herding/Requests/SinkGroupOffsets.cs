using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Worker;
using Barnabas.Protocol;
using OffsetEntry = System.Collections.Generic.KeyValuePair<
    System.Collections.Generic.IReadOnlyDictionary<string, object?>,
    System.Collections.Generic.IReadOnlyDictionary<string, object?>?
>;

namespace Barnabas.Connect.Herding.Requests;

/// <summary>The consumer group offsets of one sink connector, for the duration of a request (KIP-875).</summary>
/// <param name="worker">Creates the connector's admin client.</param>
/// <param name="name">The connector.</param>
/// <param name="configs">Its resolved configuration.</param>
internal sealed class SinkGroupOffsets(ConnectWorker worker, string name, IReadOnlyDictionary<string, string> configs) : IAsyncDisposable
{
    private const string TopicKey = "kafka_topic";
    private const string PartitionKey = "kafka_partition";
    private const string OffsetKey = "kafka_offset";

    private readonly string _group = worker.GroupOf(name, configs);
    private readonly AdminClient _admin = worker.GroupAdminFor(name, configs);

    /// <summary>Parses the offsets of a request; a null offset deletes the committed one.</summary>
    /// <exception cref="RestException">An entry is invalid (400).</exception>
    public static Dictionary<TopicPartition, long?> Parse(IReadOnlyList<OffsetEntry> offsets)
    {
        var parsed = new Dictionary<TopicPartition, long?>();
        foreach (var (key, offset) in offsets)
        {
            var topic =
                key.GetValueOrDefault(TopicKey) as string
                ?? throw new RestException(400, $"The partition for a sink connector offset must contain the key '{TopicKey}' and '{PartitionKey}'");
            parsed[new TopicPartition(topic, (int)Number(key, PartitionKey, int.MaxValue))] = offset is null ? null : Number(offset, OffsetKey, long.MaxValue);
        }

        return parsed;
    }

    public static OffsetEntry Format(KeyValuePair<TopicPartition, long> offset) =>
        new(
            new Dictionary<string, object?> { [TopicKey] = offset.Key.Topic, [PartitionKey] = offset.Key.Partition },
            new Dictionary<string, object?> { [OffsetKey] = offset.Value }
        );

    public async Task<Dictionary<TopicPartition, long>> ReadAsync(CancellationToken cancellationToken)
    {
        var request = new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [_group] = null };
        var offsets = (await _admin.ListGroupOffsetsAsync(request, cancellationToken: cancellationToken))[_group];
        if (offsets.Error is { ErrorCode: not ErrorCode.GroupIdNotFound } error)
            throw new ConnectException($"Failed to read the offsets of connector {name}: {error.Message}", error);
        return offsets.IsSuccess ? offsets.Value.Where(entry => entry.Value is not null).ToDictionary(entry => entry.Key, entry => entry.Value!.Offset) : [];
    }

    public async Task AlterAsync(Dictionary<TopicPartition, long?> offsets, CancellationToken cancellationToken)
    {
        var altered = offsets.Where(entry => entry.Value is not null).ToDictionary(entry => entry.Key, entry => new OffsetAndMetadata(entry.Value!.Value));
        var deleted = offsets.Where(entry => entry.Value is null).Select(entry => entry.Key).ToList();
        if (altered.Count > 0)
            ThrowFirst(await _admin.AlterGroupOffsetsAsync(_group, altered, cancellationToken: cancellationToken));
        if (deleted.Count > 0)
            ThrowFirst(await _admin.DeleteGroupOffsetsAsync(_group, deleted, cancellationToken: cancellationToken));
    }

    public async Task ResetAsync(CancellationToken cancellationToken)
    {
        var outcomes = await _admin.DeleteGroupsAsync([_group], cancellationToken: cancellationToken);
        if (outcomes.Values.First().Error is { ErrorCode: not ErrorCode.GroupIdNotFound } error)
            throw NotChanged(error);
    }

    public ValueTask DisposeAsync() => _admin.DisposeAsync();

    private static long Number(IReadOnlyDictionary<string, object?> map, string key, long max) =>
        map.GetValueOrDefault(key) switch
        {
            long number and >= 0 when number <= max => number,
            int number and >= 0 => number,
            string text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max => number,
            _ => throw new RestException(400, $"The key '{key}' of a sink connector offset must be a number from 0 to {max}"),
        };

    private void ThrowFirst(IReadOnlyDictionary<TopicPartition, Outcome<Done>> outcomes)
    {
        foreach (var (partition, outcome) in outcomes)
        {
            if (outcome.Error is not { } error)
                continue;
            throw error.ErrorCode == ErrorCode.UnknownTopicOrPartition
                ? new ConnectException($"Failed to modify the offsets of connector {name}: partition {partition} does not exist.", error)
                : NotChanged(error);
        }
    }

    private ConnectException NotChanged(KafkaException error) =>
        new(
            error.ErrorCode is ErrorCode.NonEmptyGroup or ErrorCode.UnknownMemberId or ErrorCode.GroupSubscribedToTopic
                ? $"Failed to modify the offsets of connector {name}: its consumer group still has members. Retry when its tasks have stopped. "
                    + "A member with group.instance.id remains until its session.timeout.ms has expired."
                : $"Failed to modify the offsets of connector {name}: {error.Message}",
            error
        );
}
