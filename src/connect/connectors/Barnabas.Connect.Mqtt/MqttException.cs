namespace Barnabas.Connect.Mqtt;

/// <summary>An error from the MQTT server or the client library.</summary>
/// <param name="message">The reason.</param>
internal sealed class MqttException(string message) : Exception(message)
{
    /// <summary>Whether a server is unreachable or unavailable. Otherwise every server has rejected the client.</summary>
    public bool IsOutage { get; init; }
}
