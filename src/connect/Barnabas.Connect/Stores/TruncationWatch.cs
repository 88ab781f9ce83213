using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Stores;
using Barnabas.Connect.Errors;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Stores;

/// <summary>
/// Compares the logs of a store's topic with the records that this worker has read and written, to detect a restore or an unclean election. The reader's
/// consumer detects most truncations, but too late to stop a write, and not if the restored leader epochs are older than those that it has seen. Thread-safe.
/// </summary>
/// <param name="topic">The topic's name.</param>
/// <param name="reader">The topic's reader.</param>
/// <param name="admin">Lists the end offsets.</param>
/// <param name="onTruncated">Called when a log has remained too short.</param>
/// <param name="time">The clock.</param>
internal sealed class TruncationWatch(string topic, KafkaLogReader reader, AdminClient admin, Action onTruncated, TimeProvider time)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(500);

    // Longer than it takes to fence a former leader, whose log is also short.
    private static readonly TimeSpan ConfirmationTime = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<TopicPartition, long> _written = [];

    public void OnWritten(TopicPartition partition, long offset) => _written.AddOrUpdate(partition, offset + 1, (_, end) => Math.Max(end, offset + 1));

    /// <summary>Checks the partitions that the reader cannot fetch, until the token is cancelled. Sends no request while there are none.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (reader.Changes.Loss is null)
        {
            await Task.Delay(CheckInterval, time, stopping).Ended();
            if (stopping.IsCancellationRequested)
                return;
            var stalled = Enumerable
                .Range(0, reader.Changes.PartitionCount)
                .Select(number => new TopicPartition(topic, number))
                .Where(partition => reader.OffsetsOf(partition) is { IsPositionConfirmed: false })
                .ToList();

            // The reader reports the errors of its partitions.
            if (stalled.Count > 0)
                await CompareAsync(stalled, waitsFor: null, stopping).Ended();
        }
    }

    /// <summary>Waits until the partitions of the keys are known to have every record that this worker has read from them or written to them.</summary>
    /// <exception cref="ConnectException">The topic was truncated.</exception>
    /// <exception cref="KafkaException">Listing the offsets failed with an error that is not retriable.</exception>
    public async Task VerifyAsync(IReadOnlyList<byte[]> keys, Action<string> waitsFor, CancellationToken cancellationToken)
    {
        List<TopicPartition> partitions =
        [
            .. keys.Select(key => new TopicPartition(topic, Murmur2.PartitionForKey(key, reader.Changes.PartitionCount))).Distinct(),
        ];
        while (reader.Changes.Loss is null && await CompareAsync(partitions, waitsFor, cancellationToken) is { } error)
        {
            if (!ErrorCodes.IsRetriable(error.ErrorCode))
                throw error;
            await Task.Delay(RetryBackoff, time, cancellationToken);
        }

        if (reader.Changes.IsTruncated)
            throw new ConnectException(reader.Changes.Loss!);
    }

    // Returns the error of a partition whose end is unknown.
    private async Task<KafkaException?> CompareAsync(List<TopicPartition> partitions, Action<string>? waitsFor, CancellationToken cancellationToken)
    {
        for (long? shortSince = null; reader.Changes.Loss is null; await Task.Delay(RetryBackoff, time, cancellationToken))
        {
            var expected = partitions.ToDictionary(partition => partition, ExpectedEnd);
            var latest = partitions.ToDictionary(partition => partition, _ => OffsetSpec.Latest);
            var ends = await admin.ListOffsetsAsync(latest, IsolationLevel.ReadUncommitted, CheckInterval, cancellationToken);
            if (!ends.Any(end => end.Value.IsSuccess && IsShort(end.Value.Value, expected[end.Key])))
                return ends.Values.Select(end => end.Error).FirstOrDefault(error => error is not null);
            waitsFor?.Invoke($"the topic {topic}, which lacks committed offsets, as after a restore. If they stay missing, the task restarts");
            if (time.GetElapsedTime(shortSince ??= time.GetTimestamp()) >= ConfirmationTime)
                onTruncated();
        }

        return null;
    }

    private (long Offset, int Epoch) ExpectedEnd(TopicPartition partition)
    {
        var read = reader.OffsetsOf(partition);
        return (Math.Max(read?.Position ?? 0, _written.GetValueOrDefault(partition)), read?.PositionEpoch ?? -1);
    }

    private static bool IsShort(ListedOffset end, (long Offset, int Epoch) expected) =>
        end.Offset < expected.Offset || (end.LeaderEpoch >= 0 && end.LeaderEpoch < expected.Epoch);
}
