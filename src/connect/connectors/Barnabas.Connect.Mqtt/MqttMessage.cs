using System.Buffers;
using MQTTnet;

namespace Barnabas.Connect.Mqtt;

/// <summary>A received message that awaits acknowledgement.</summary>
/// <param name="arrival">The MQTTnet receive event.</param>
/// <param name="line">The acknowledgement queue of its connection.</param>
internal sealed class MqttMessage(MqttApplicationMessageReceivedEventArgs arrival, Source.OrderedAckQueue line)
{
    public MqttApplicationMessage Content => arrival.ApplicationMessage;

    /// <summary>The packet identifier; 0 for QoS 0.</summary>
    public int Id => arrival.PacketIdentifier;

    /// <summary>The payload size in bytes.</summary>
    public long Length => Content.Payload.Length;

    public byte[] Payload => Content.Payload.ToArray();

    /// <summary>Whether its record was written to Kafka or deliberately dropped. Used only by the acknowledgement queue.</summary>
    public bool IsDone { get; set; }

    /// <summary>Marks the message as written to Kafka or deliberately dropped.</summary>
    public void Done() => line.Done(this);

    /// <summary>Acknowledges the message to the server.</summary>
    public Task AcknowledgeAsync(CancellationToken cancellationToken) => arrival.AcknowledgeAsync(cancellationToken);
}
