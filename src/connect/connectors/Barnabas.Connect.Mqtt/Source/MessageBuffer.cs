using System.Threading.Channels;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Sdk;
using Microsoft.Extensions.Logging;
using MQTTnet.Protocol;

namespace Barnabas.Connect.Mqtt.Source;

/// <summary>The messages that a task's sessions have received and the task has not polled yet. Thread-safe, with one reader.</summary>
internal sealed class MessageBuffer(ILogger logger, Action<string> skip, TaskMemory memory)
{
    private readonly Channel<MqttMessage> _messages = Channel.CreateUnbounded<MqttMessage>(new UnboundedChannelOptions { SingleReader = true });
    private long _bytes;
    private volatile bool _isDropping;

    /// <summary>The messages in order of arrival. Completes with an exception if a session cannot continue.</summary>
    public ChannelReader<MqttMessage> Messages => _messages.Reader;

    /// <summary>The size at which a poll ends.</summary>
    public long PollBytes => memory.PollBytes;

    // QoS 0 has no flow control.
    private long MaxBytes => Math.Min(64 * 1024 * 1024, memory.BufferBytes);

    /// <summary>Adds a message, unless it has QoS 0 and the buffer is full.</summary>
    public void Add(MqttMessage message)
    {
        if (message.Content.QualityOfServiceLevel == MqttQualityOfServiceLevel.AtMostOnce && Interlocked.Read(ref _bytes) > MaxBytes)
        {
            if (!_isDropping)
                MqttLogMessages.Dropping(logger, MaxBytes);
            _isDropping = true;
            skip("A message with QoS 0 arrived while the task's buffer was full. With mqtt.qos=1, the MQTT server queues such messages.");
            return;
        }

        _isDropping = false;
        Interlocked.Add(ref _bytes, message.Length);
        _messages.Writer.TryWrite(message);
    }

    public void RemoveFirst()
    {
        if (_messages.Reader.TryRead(out var message))
            Interlocked.Add(ref _bytes, -message.Length);
    }

    public void Fail(ConnectException error) => _messages.Writer.TryComplete(error);
}
