using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol.Threading;
using MQTTnet;
using MQTTnet.Protocol;

namespace Barnabas.Connect.Mqtt.Sink;

/// <summary>Publishes records and waits for their acknowledgements before accepting more.</summary>
public sealed class MqttSinkTask : SinkTask
{
    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    // The partitions of which the server has acknowledged or rejected a record.
    private readonly HashSet<(string Topic, int Partition)> _startedPartitions = [];
    private SinkTaskContext? _context;
    private MqttOptions? _options;
    private MessageWriter? _writer;
    private MqttConnection? _connection;
    private TimeSpan _timeout;
    private bool _isClean;
    private PublishFailures? _failures;
    private SinkRecord? _lastAcknowledged;
    private int _failedProbes;

    /// <inheritdoc/>
    public override async Task StartAsync(SinkTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        var values = MqttSinkConnector.Definition.Parse(configs);
        _context = context;
        _failures = new PublishFailures(canSkip: context.Errants is not null);
        _options = MqttOptions.Of(values, context.ConnectorName, context.TaskNumber);
        _timeout = values.GetMilliseconds(MqttSinkConnector.TimeoutKey);
        _isClean = values.GetBoolean(MqttSinkConnector.CleanKey);
        if (values.GetString(MqttSinkConnector.TopicKey).Contains("${key}", StringComparison.Ordinal))
            context.Truncations?.Configure(_ => TruncationHandling.Skip);
        _writer = new MessageWriter(values.GetString(MqttSinkConnector.TopicKey), values.GetBoolean(MqttSinkConnector.RetainedKey), _options);
        await MqttConnection.ConnectAtStartAsync(() => ConnectAsync(cancellationToken), context.WaitsFor, context.Time, cancellationToken);
    }

    /// <inheritdoc/>
    public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (records.Count == 0)
            return;
        using var limit = new CancellationTokenSource(_timeout, _context!.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            if (_connection is null || _connection.Lost.IsCompleted)
                await ConnectAsync(either.Token);
            if (_failures!.NeedsProbe)
                await ProbeAsync(records, either.Token);
            await PublishAsync(records, () => limit.CancelAfter(_timeout), either.Token);
            _failures.BatchEnded();
        }
        catch (MqttException error)
        {
            Drop();
            throw new RetriableException($"Publishing over MQTT failed: {error.Message}", error);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            Drop();
            throw new RetriableException(
                $"The MQTT server did not acknowledge within {_timeout}. Unacknowledged messages are published again, which can cause duplicates."
            );
        }
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        if (_connection is not null)
            await _connection.CloseAsync(CloseTimeout, _context!.Time);
    }

    private static (string Topic, int Partition, long Offset) IdOf(SinkRecord record) => (record.OriginalTopic, record.OriginalPartition, record.Offset);

    private async Task ConnectAsync(CancellationToken cancellationToken)
    {
        Drop();
        var opening = MqttConnection.OpenAsync(_options!, _isClean, null, _context!.Time, _context.Logger, cancellationToken);
        await ((Task)opening).WaitAsync(StallThreshold, _context.Time, CancellationToken.None).Ended();
        var isStalled = !opening.IsCompleted;
        if (isStalled)
            _context.WaitsFor($"The MQTT server does not respond: {string.Join(", ", _options!.Servers)}");
        try
        {
            _connection = await opening;
        }
        finally
        {
            if (isStalled)
                _context.WaitsFor(null);
        }
    }

    private void Drop()
    {
        _connection?.Dispose();
        _connection = null;
    }

    // Publishes another message to find out whether the server accepts any. Repeating the last acknowledged one cannot change the order. A later
    // record is not acknowledged, so it is published again in its turn.
    private async Task ProbeAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        List<SinkRecord> candidates = [.. records.Skip(1)];

        // Without an acknowledged message, the suspect stays undecided until a later record is accepted.
        _context!.IsReadAheadRequested = _lastAcknowledged is null;
        if ((_lastAcknowledged ?? (candidates.Count > 0 ? candidates[_failedProbes % candidates.Count] : null)) is not { } probe)
            return;
        var isAcknowledged = false;
        try
        {
            var message = _writer!.Write(probe, _connection!.ConnectResult);
            if (message.QualityOfServiceLevel == MqttQualityOfServiceLevel.AtMostOnce)
                return;
            isAcknowledged = (await SendAsync(_connection.Client, message, cancellationToken)).IsSuccess;
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            MqttLogMessages.ProbeFailed(_context!.Logger, MqttConnection.ReasonOf(error));
        }
        finally
        {
            _failures!.ProbeEnded(isAcknowledged);
            if (!isAcknowledged)
                _failedProbes++;
        }

        // The suspect is the first message of its connection, as the probe was.
        await ConnectAsync(cancellationToken);
    }

    private async Task PublishAsync(IReadOnlyList<SinkRecord> records, Action settled, CancellationToken cancellationToken)
    {
        var inFlight = new Queue<(SinkRecord Record, Task<MqttClientPublishResult> Response)>();
        // Publishing one at a time isolates the record that the server rejects. QoS 2 also needs it: servers forward messages as their handshakes complete, and
        // MQTTnet does not complete them in order.
        var limit = _connection!.ConnectResult.ReceiveMaximum is > 0 and var given ? Math.Min(given, MqttOptions.MaxInFlight) : MqttOptions.MaxInFlight;
        var most = !_failures!.IsIsolating && _options!.Qos < 2 ? limit : 1;
        try
        {
            foreach (var record in records)
            {
                MqttApplicationMessage message;
                try
                {
                    message = _writer!.Write(record, _connection!.ConnectResult);
                }
                catch (DataException error)
                {
                    // If this fails the task, a restart must not publish the earlier records again.
                    while (_context!.Errants is null && inFlight.Count > 0)
                        await SettleAsync(inFlight, settled);
                    Refuse(record, error.Message, error);
                    continue;
                }

                if (inFlight.Count == most)
                    await SettleAsync(inFlight, settled);
                inFlight.Enqueue((record, SendAsync(_connection.Client, message, cancellationToken)));

                // A restarted task begins at the record that the server has rejected. The records behind it would be published at every restart.
                while (inFlight.Count > 0 && !_startedPartitions.Contains((record.OriginalTopic, record.OriginalPartition)))
                    await SettleAsync(inFlight, settled);
            }

            while (inFlight.Count > 0)
                await SettleAsync(inFlight, settled);
        }
        finally
        {
            if (inFlight.Count > 0)
            {
                // Dropping the connection ends the in-flight publishes. Those already acknowledged are complete.
                Drop();
                await ((Task)Task.WhenAll(inFlight.Select(sent => sent.Response))).Ended();
                foreach (var (record, response) in inFlight)
                    if (response.IsCompletedSuccessfully && response.Result.IsSuccess)
                        _context!.Acknowledge(record);
            }
        }
    }

    // MQTTnet can also throw synchronously.
    private static async Task<MqttClientPublishResult> SendAsync(MqttClient client, MqttApplicationMessage message, CancellationToken cancellationToken) =>
        await client.PublishAsync(message, cancellationToken);

    // Waits for the acknowledgement of the oldest message.
    private async Task SettleAsync(Queue<(SinkRecord Record, Task<MqttClientPublishResult> Response)> inFlight, Action settled)
    {
        var (record, sent) = inFlight.Peek();
        MqttClientPublishResult response;
        try
        {
            response = await sent;
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            var reason = MqttConnection.ReasonOf(error);
            if (!_failures!.Add(IdOf(record)))
                throw new MqttException(reason);
            // In each failed attempt, it was the only message on an accepted connection.
            response = new MqttClientPublishResult(
                null,
                MqttClientPublishReasonCode.UnspecifiedError,
                $"the server ends the connection when it gets this message: {reason}",
                null
            );
            Drop();
        }

        var rejection = response.IsSuccess ? null : $"{MqttText.DescribeCode(response.ReasonCode)} {response.ReasonString}".TrimEnd();
        if (rejection is not null && _connection is not null)
            RequireCausedByRecord(record, response.ReasonCode, rejection);
        inFlight.Dequeue();
        settled();
        _failures!.RecordEnded();
        if (rejection is null)
            _lastAcknowledged = record;
        else
            Refuse(record, rejection, null);
        _context!.Acknowledge(record);
        _startedPartitions.Add((record.OriginalTopic, record.OriginalPartition));
        if (_connection is null)
            throw new MqttException("the connection was closed because the server rejected a message");
    }

    private void RequireCausedByRecord(SinkRecord record, MqttClientPublishReasonCode code, string rejection)
    {
        switch (code)
        {
            case MqttClientPublishReasonCode.TopicNameInvalid or MqttClientPublishReasonCode.PayloadFormatInvalid:
                return;
            case MqttClientPublishReasonCode.NotAuthorized:
                throw new ConnectException($"{CannotPublish(record)}: {rejection}. errors.tolerance does not apply to missing permissions.");
            case MqttClientPublishReasonCode.QuotaExceeded:
                throw new MqttException("the server's quota is exceeded");
            default:
                if (!_failures!.Add(IdOf(record)))
                    throw new MqttException(rejection);
                return;
        }
    }

    private static string CannotPublish(SinkRecord record) => $"The record at {record.FormatLocation()} cannot be published over MQTT";

    private void Refuse(SinkRecord record, string reason, Exception? cause)
    {
        var message = $"{CannotPublish(record)}: {reason}";
        var error = cause is null ? new ConnectException(message) : new ConnectException(message, cause);
        if (_context!.Errants is null)
            throw error;

        // The worker commits no offset until the report is stored.
        _ = _context.Errants.ReportAsync(record, error);
        _context.Acknowledge(record);
    }
}
