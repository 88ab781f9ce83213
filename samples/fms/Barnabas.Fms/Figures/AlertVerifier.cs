using System.Collections;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Fms.Analysis;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Fms.Figures;

/// <summary>Consumes all alerts and marks the source reading of each, to detect lost readings.</summary>
internal sealed class AlertVerifier : IAsyncDisposable
{
    private readonly Consumer<object?, object?> _consumer;
    private readonly TimeProvider _time;
    private readonly BitArray[] _seen;
    private long _once;
    private long _twice;

    /// <param name="servers">Addresses of brokers.</param>
    /// <param name="topic">The topic of the alerts.</param>
    /// <param name="partitions">The partition count of both the alert topic and the reading topic.</param>
    /// <param name="mostReadings">The maximum number of readings per partition.</param>
    /// <param name="environment">The client environment.</param>
    public AlertVerifier(IReadOnlyList<string> servers, string topic, int partitions, int mostReadings, ClientEnvironment environment)
    {
        _time = environment.Time;
        _seen = [.. Enumerable.Range(0, partitions).Select(_ => new BitArray(mostReadings))];
        _consumer = new Consumer<object?, object?>(
            new ConsumerOptions
            {
                BootstrapServers = servers,
                ClientId = "fms-verifier",
                EnableAutoCommit = false,
                AutoOffsetReset = OffsetReset.Earliest,
            },
            Deserializers.Ignore,
            Deserializers.Ignore,
            environment
        );
        _consumer.Assign([.. Enumerable.Range(0, partitions).Select(partition => new TopicPartition(topic, partition))]);
    }

    /// <summary>The number of readings whose alert was received.</summary>
    public long Unique => _once;

    /// <summary>The number of duplicate alerts.</summary>
    public long Duplicates => _twice;

    /// <summary>The latency from sending a reading to receiving its alert.</summary>
    public LatencyHistogram Delays { get; private set; } = new();

    /// <summary>Resets the latency histogram.</summary>
    public void ResetDelays() => Delays = new LatencyHistogram();

    /// <summary>Consumes until the expected number of readings have an alert, or the idle timeout expires.</summary>
    /// <param name="readings">The expected total number of readings.</param>
    /// <param name="idleTimeout">The maximum time without a new alert.</param>
    /// <param name="progress">Receives the count so far.</param>
    /// <param name="stop">Cancels the read.</param>
    public async Task ReadAsync(long readings, TimeSpan idleTimeout, Action<long> progress, CancellationToken stop)
    {
        var last = _time.GetTimestamp();
        while (_once < readings && _time.GetElapsedTime(last) < idleTimeout)
        {
            using var batches = await _consumer.PollBatchesAsync(TimeSpan.FromMilliseconds(500), stop);
            if (batches is null)
                continue;
            last = _time.GetTimestamp();
            var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
            while (batches.MoveNext())
                foreach (ref readonly var record in batches.Current.Records())
                    if (record.Offset >= batches.FirstOffset)
                        ProcessRecord(record, now);
            progress(_once);
        }
    }

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    private void ProcessRecord(in RecordView record, long now)
    {
        if (!AlertParser.TryParse(record.ValueBytes.Span, onlySource: true, out var alert) || alert.SourceOffset < 0)
            return;
        var seen = _seen[alert.SourcePartition];
        if (seen[(int)alert.SourceOffset])
        {
            _twice++;
            return;
        }

        seen[(int)alert.SourceOffset] = true;
        _once++;
        Delays.Add(now - record.Timestamp);
    }
}
