namespace Barnabas.Connect.Mqtt;

/// <summary>An error from the MQTT server or the client library.</summary>
/// <param name="message">The reason.</param>
internal sealed class MqttException(string message) : Exception(message);
