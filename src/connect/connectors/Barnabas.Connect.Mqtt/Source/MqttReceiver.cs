using Barnabas.Connect.Errors;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;
using MQTTnet;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Barnabas.Connect.Mqtt.Source;

/// <summary>Maintains a session with an MQTT server, reconnecting as needed.</summary>
internal sealed class MqttReceiver(MqttOptions options, MqttSession session, bool isClean, MessageBuffer buffer, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stopping = new();
    private MqttConnection? _connection;
    private OrderedAckQueue _ackQueue = new(logger);
    private Task _running = Task.CompletedTask;
    private IReadOnlyList<string> _subscribed = session.StoredFilters;
    private IReadOnlyList<string> _removed = session.RemovedFilters;
    private bool _hasReportedExpiry;

    // Filters such as $share/group/a do not match topics literally.
    private bool _checksTopics = !isClean && !session.Filters.Any(filter => filter.StartsWith('$'));

    /// <summary>Shows a loss of messages in the task's status.</summary>
    public required Action<string?> Warns { get; init; }

    /// <summary>The disconnect reason, or null while connected.</summary>
    public string? WaitsFor { get; private set; }

    /// <summary>Completes when the first connection is established.</summary>
    /// <exception cref="ConnectException">The server rejects the client.</exception>
    public async Task StartAsync(Action<string?> waitsFor, CancellationToken cancellationToken)
    {
        await MqttConnection.ConnectAtStartAsync(async () => _connection = await ConnectAsync(cancellationToken), waitsFor, time, cancellationToken);
        _running = KeepAsync(_connection!);
    }

    /// <summary>Disconnects. Messages not yet written to Kafka stay unacknowledged.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        await _ackQueue.FlushAsync();
        if (_ackQueue.Count > 0)
            MqttLogMessages.LeftUnacknowledged(logger, _ackQueue.Count);
        if (_connection is not null)
            await _connection.CloseAsync(options.ConnectTimeout, time);
        _stopping.Dispose();
    }

    private async Task KeepAsync(MqttConnection connection)
    {
        try
        {
            for (var backoff = FirstBackoff; ; )
            {
                var begin = time.GetTimestamp();
                var reason = await connection.Lost.WaitAsync(_stopping.Token);
                connection.Dispose();
                // Two clients with the same id keep disconnecting each other, so reset the backoff only after a long-lived connection.
                if (time.GetElapsedTime(begin) > MaxBackoff)
                    backoff = FirstBackoff;
                for (; ; backoff = ExponentialBackoff.Next(backoff, MaxBackoff))
                {
                    WaitsFor = $"There is no connection to the MQTT server: {reason}";
                    MqttLogMessages.Disconnected(logger, reason, backoff);
                    await Task.Delay(backoff, time, _stopping.Token);
                    try
                    {
                        _connection = connection = await ConnectAsync(_stopping.Token);
                        WaitsFor = null;
                        break;
                    }
                    catch (MqttException error)
                    {
                        reason = error.Message;
                    }
                }
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The receiver is stopping.
        }
        catch (Exception error)
        {
            buffer.Fail(error as ConnectException ?? new ConnectException($"The MQTT session ended: {error.Message}", error));
        }
    }

    private async Task<MqttConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        // Messages that the previous connection did not acknowledge are redelivered on this one.
        var line = new OrderedAckQueue(logger);
        var replays = new RetainedReplays();
        var connection = await MqttConnection.OpenAsync(
            options,
            isClean,
            arrival => OnMessageReceived(arrival, line, replays),
            time,
            logger,
            cancellationToken
        );
        try
        {
            if (!isClean)
                ReportSession(connection.ConnectResult);
            if (!options.IsVersion5 && connection.ConnectResult.IsSessionPresent)
                replays.Expect(session.Filters.Except(_subscribed));
            // Servers limit the number of filters in one request.
            foreach (var filter in session.Filters)
                await SubscribeAsync(connection, filter, cancellationToken);
            foreach (var filter in _subscribed.Except(session.Filters).Union(_removed))
                await UnsubscribeAsync(connection, filter, cancellationToken);
            (_subscribed, _removed) = (session.Filters, []);
        }
        catch
        {
            connection.Dispose();
            throw;
        }

        _ackQueue = line;
        return connection;
    }

    private void ReportSession(MqttClientConnectResult result)
    {
        if (_subscribed.Count > 0 && !result.IsSessionPresent)
        {
            MqttLogMessages.SessionLost(logger, session.ClientId);
            Warns($"The MQTT server no longer had the session {session.ClientId} at {time.GetUtcNow():u}, so the messages that it had queued are lost.");
        }

        if (_hasReportedExpiry || result.SessionExpiryInterval is not (> 0 and < uint.MaxValue and uint seconds))
            return;
        _hasReportedExpiry = true;
        MqttLogMessages.SessionExpires(logger, session.ClientId, seconds);
    }

    private async Task SubscribeAsync(MqttConnection connection, string filter, CancellationToken cancellationToken)
    {
        // Some servers ignore a request that exceeds their maximum QoS.
        var qos = options.IsVersion5 ? Math.Min(options.Qos, (int)connection.ConnectResult.MaximumQoS) : options.Qos;
        var subscription = new MqttTopicFilter
        {
            Topic = filter,
            QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos,
            // A resumed session has already received the retained messages.
            RetainHandling = isClean || !options.IsVersion5 ? MqttRetainHandling.SendAtSubscribe : MqttRetainHandling.SendAtSubscribeIfNewSubscriptionOnly,
        };
        var response = await RequestAsync(
            $"{connection.Server}: the subscription to {filter} with QoS {qos} was not acknowledged",
            limit => connection.Client.SubscribeAsync(new MqttClientSubscribeOptions { TopicFilters = [subscription] }, limit),
            cancellationToken
        );
        var code = response.Items.Single().ResultCode;
        if ((int)code >= 128)
            throw new ConnectException($"The MQTT server refused the subscription to {filter}: {MqttText.DescribeCode(code)}.");
        if ((int)code < options.Qos)
            MqttLogMessages.LowerQuality(logger, filter, (int)code, options.Qos);
    }

    // MQTTnet applies no timeout if it gets a cancellation token.
    private async Task<T> RequestAsync<T>(string failure, Func<CancellationToken, Task<T>> request, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(options.ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            return await request(either.Token);
        }
        catch (Exception error)
        {
            // The library wraps a cancellation in its own exceptions.
            cancellationToken.ThrowIfCancellationRequested();
            var reason = limit.IsCancellationRequested ? $"no response within {options.ConnectTimeout}" : MqttConnection.ReasonOf(error);
            throw new MqttException($"{failure}: {reason}") { IsOutage = limit.IsCancellationRequested };
        }
    }

    private async Task UnsubscribeAsync(MqttConnection connection, string filter, CancellationToken cancellationToken)
    {
        var response = await RequestAsync(
            $"{connection.Server}: failed to unsubscribe from {filter}",
            limit => connection.Client.UnsubscribeAsync(new MqttClientUnsubscribeOptions { TopicFilters = [filter] }, limit),
            cancellationToken
        );
        if (response.Items.FirstOrDefault(item => (int)item.ResultCode >= 128) is { } refused)
            MqttLogMessages.UnsubscribeRefused(logger, session.ClientId, filter, MqttText.DescribeCode(refused.ResultCode));
        else
            MqttLogMessages.Unsubscribed(logger, session.ClientId, filter);
    }

    // Runs on MQTTnet's thread.
    private void OnMessageReceived(MqttApplicationMessageReceivedEventArgs arrival, OrderedAckQueue line, RetainedReplays replays)
    {
        var message = new MqttMessage(arrival, line);
        if (_checksTopics && !IsExpected(message.Content.Topic))
        {
            _checksTopics = false;
            MqttLogMessages.UnexpectedTopic(logger, session.ClientId, message.Content.Topic);
        }

        if (message.Content.QualityOfServiceLevel != MqttQualityOfServiceLevel.AtMostOnce)
            line.Add(message);
        if (replays.IsReplay(message.Content))
            message.Done();
        else
            buffer.Add(message);
    }

    private bool IsExpected(string topic) =>
        session.Filters.Any(filter => MqttTopicFilterComparer.Compare(topic, filter) == MqttTopicFilterCompareResult.IsMatch);
}
