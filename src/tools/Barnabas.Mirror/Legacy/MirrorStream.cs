using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Server;
using Microsoft.Extensions.Logging;

namespace Barnabas.Mirror.Legacy;

/// <summary>The validated options of kafka-mirror-maker.</summary>
internal sealed record LegacyMirrorSettings(TopicFilter Topics, int Streams, TimeSpan CommitInterval, bool AbortsOnFailure);

/// <summary>
/// One consumer of the legacy mirror. It commits an offset only after the producer has been flushed: periodically, before a partition is revoked, and when it
/// stops. Not thread-safe; the rebalance callbacks run inside a poll.
/// </summary>
internal sealed class MirrorStream(ConsumerOptions options, LegacyMirrorSettings settings, MirrorProducer target, ClientEnvironment environment, ILogger logger)
    : IRebalanceListener,
        IAsyncDisposable
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    private readonly Consumer<byte[]?, byte[]?> _consumer = new(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);

    // The offset after the last record that was passed to the producer, for each partition with uncommitted records.
    private readonly Dictionary<TopicPartition, long> _sent = [];

    // The assigned partitions whose start position is not known yet.
    private readonly HashSet<TopicPartition> _starting = [];
    private CancellationToken _stop;

    /// <summary>Copies records until it is stopped.</summary>
    /// <exception cref="KafkaException">The consumer failed.</exception>
    /// <exception cref="HostException">The last offsets could not be committed.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        _stop = stop;
        _consumer.Subscribe(settings.Topics.Pattern, this);
        try
        {
            await CopyAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await CommitLastAsync();
        }
        catch (KafkaException)
        {
            // A restart then meets the same error without repeating the records before it.
            await CommitLastAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    public ValueTask OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        _starting.UnionWith(partitions);
        return ValueTask.CompletedTask;
    }

    public async ValueTask OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        try
        {
            await CommitAsync(_stop);
        }
        finally
        {
            await OnPartitionsLostAsync(partitions, cancellationToken);
        }
    }

    public ValueTask OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        foreach (var partition in partitions)
            _sent.Remove(partition);
        _starting.ExceptWith(partitions);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        _sent.Clear();
        return _consumer.DisposeAsync();
    }

    private async Task CopyAsync(CancellationToken stop)
    {
        var committedAt = environment.Time.GetTimestamp();
        while (true)
        {
            var records = await _consumer.PollAsync(PollTimeout, stop);
            if (_starting.Count > 0)
                await CommitStartsAsync(records, stop);
            foreach (var record in records)
            {
                stop.ThrowIfCancellationRequested();
                if (target.Failure is not null)
                    return;
                await target.SendAsync(record, stop);
                _sent[record.TopicPartition] = record.Offset + 1;
            }

            if (environment.Time.GetElapsedTime(committedAt) < settings.CommitInterval)
                continue;
            await CommitAsync(stop);
            committedAt = environment.Time.GetTimestamp();
        }
    }

    // Without a committed offset, a restart or rebalance would apply auto.offset.reset again, and skip the records that arrived in between.
    private async Task CommitStartsAsync(IEnumerable<ConsumeResult<byte[]?, byte[]?>> polled, CancellationToken cancellationToken)
    {
        var before = _starting.Count;
        foreach (var record in polled.Where(record => _starting.Remove(record.TopicPartition)))
            _sent[record.TopicPartition] = record.Offset;
        foreach (var partition in _starting.ToList())
        {
            try
            {
                _sent[partition] = await _consumer.PositionAsync(partition, TimeSpan.Zero, cancellationToken);
                _starting.Remove(partition);
            }
            catch (KafkaTimeoutException)
            {
                // The lookup is still in progress. It is checked again after the next poll.
            }
        }

        if (_starting.Count < before)
            await CommitAsync(cancellationToken);
    }

    private async Task CommitLastAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout, environment.Time);
        try
        {
            await CommitAsync(timeout.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new HostException(
                $"Failed to send the last records and commit their offsets within {StopTimeout.TotalSeconds} s. The next start copies them again."
            );
        }
    }

    private async Task CommitAsync(CancellationToken cancellationToken)
    {
        if (_sent.Count == 0 || !await target.FlushAsync(cancellationToken))
            return;
        try
        {
            await _consumer.CommitAsync(_sent.ToDictionary(next => next.Key, next => new OffsetAndMetadata(next.Value)), cancellationToken: cancellationToken);
            _sent.Clear();
        }
        catch (KafkaException error)
            when (error is CommitFailedException or KafkaTimeoutException
                || error.ErrorCode is ErrorCode.RebalanceInProgress or ErrorCode.UnknownTopicOrPartition
            )
        {
            LegacyMirrorLogMessages.CommitFailed(logger, error.Message);
        }
    }
}
