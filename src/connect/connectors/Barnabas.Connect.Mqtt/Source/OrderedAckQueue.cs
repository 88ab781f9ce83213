using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Mqtt.Source;

/// <summary>Acknowledges a connection's messages in arrival order, as MQTT requires, each after its record is written to Kafka. Thread-safe.</summary>
internal sealed class OrderedAckQueue(ILogger logger)
{
    private readonly Lock _gate = new();
    private readonly Queue<MqttMessage> _waiting = new();
    private Task _sending = Task.CompletedTask;

    /// <summary>How many messages are not acknowledged yet.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _waiting.Count;
        }
    }

    public void Add(MqttMessage message)
    {
        lock (_gate)
            _waiting.Enqueue(message);
    }

    public void Done(MqttMessage message)
    {
        lock (_gate)
        {
            message.IsDone = true;
            while (_waiting.TryPeek(out var first) && first.IsDone)
                _sending = SendAsync(_sending, _waiting.Dequeue());
        }
    }

    /// <summary>Completes when all due acknowledgements have been sent.</summary>
    public Task FlushAsync()
    {
        lock (_gate)
            return _sending;
    }

    private async Task SendAsync(Task before, MqttMessage message)
    {
        await before;
        try
        {
            await message.AcknowledgeAsync(CancellationToken.None);
        }
        catch (Exception error)
        {
            // MQTTnet throws various exceptions after a disconnect. The server will redeliver the message.
            MqttLogMessages.AcknowledgementLost(logger, message.Content.Topic, error.Message);
        }
    }
}
