#nullable enable
using System.Globalization;
using System.Text.Json;

namespace Confluent.Kafka;

internal sealed partial class ByteConsumer
{
    /// <summary>The statistics in librdkafka's JSON format.</summary>
    public string Statistics() => Kafka.Statistics.Write(Settings, Events, json =>
        {
            var partitions = _progress.Partitions();
            if (partitions.FindAll(partition => _progress.Of(partition, progress => progress is { FetchedCommit: null })) is { Count: > 0 } unknown)
                _ = Blocking.Start(() => FetchCommittedAsync(unknown));
            var (messages, bytes) = _progress.Read(_ => _progress.Totals);
            json.WriteNumber("rxmsgs", messages);
            json.WriteNumber("rxmsg_bytes", bytes);
            json.WriteStartObject("cgrp");
            json.WriteNumber("assignment_size", partitions.Count);
            json.WriteNumber("rebalance_cnt", _rebalance.Count);
            json.WriteEndObject();
            json.WriteStartObject("topics");
            foreach (var topic in partitions.GroupBy(partition => partition.Topic))
            {
                json.WriteStartObject(topic.Key);
                json.WriteString("topic", topic.Key);
                json.WriteStartObject("partitions");
                foreach (var partition in topic)
                    WritePartition(json, partition);
                json.WriteEndObject();
                json.WriteEndObject();
            }
            json.WriteEndObject();
        });

    private void WritePartition(Utf8JsonWriter json, BarnabasPartition partition)
    {
        if (_progress.Of(partition, progress => progress) is not { } progress)
            return;
        var (position, stored, committed, messages) = _progress.Read(_ =>
            (progress.Position, progress.Stored, progress.Committed >= 0 ? progress.Committed : progress.FetchedCommit ?? Offset.Unset, progress.Messages)
        );
        var offsets = _client.OffsetsOf(partition);
        var end = OrUnset(_client.Options.IsolationLevel == Barnabas.Client.IsolationLevel.ReadCommitted ? offsets?.LastStableOffset : offsets?.HighWatermark);
        json.WriteStartObject(partition.Partition.ToString(CultureInfo.InvariantCulture));
        json.WriteNumber("partition", partition.Partition);
        json.WriteNumber("leader", _client.Cluster.Metadata.Current.Find(partition)?.LeaderId ?? -1);
        json.WriteString(
            "fetch_state",
            _progress.Read(_ => progress.IsWithheld) ? "none"
                : offsets?.Position >= 0 ? "active"
                : "offset-query"
        );
        json.WriteNumber("app_offset", position.Value);
        json.WriteNumber("stored_offset", stored.Value);
        json.WriteNumber("committed_offset", committed.Value);
        json.WriteNumber("lo_offset", OrUnset(offsets?.LogStartOffset).Value);
        json.WriteNumber("hi_offset", OrUnset(offsets?.HighWatermark).Value);
        json.WriteNumber("ls_offset", OrUnset(offsets?.LastStableOffset).Value);
        json.WriteNumber("consumer_lag", Lag(committed));
        json.WriteNumber("consumer_lag_stored", Lag(stored));
        json.WriteNumber("rxmsgs", messages);
        json.WriteEndObject();

        long Lag(Offset from) => from >= 0 && from <= end ? end.Value - from.Value : -1;
    }

    // Without it, a consumer that has not committed since it was assigned a partition would report no lag.
    private async Task FetchCommittedAsync(List<BarnabasPartition> partitions)
    {
        partitions.ForEach(partition => _progress.Change(partition, progress => progress.FetchedCommit = Offset.Unset));
        try
        {
            foreach (var (partition, offset) in await _client.CommittedAsync(partitions))
                _progress.Change(partition, progress => progress.FetchedCommit = OrUnset(offset?.Offset));
        }
        catch (Exception error) when (ErrorTranslation.IsExpected(error))
        {
            Events.Log(SyslogLevel.Debug, "STATS", $"Failed to fetch committed offsets: {error.Message} Retrying with the next statistics.");
            partitions.ForEach(partition => _progress.Change(partition, progress => progress.FetchedCommit = null));
        }
    }
}
