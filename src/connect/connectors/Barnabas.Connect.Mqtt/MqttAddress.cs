using Barnabas.Configuration;
using Barnabas.Configuration.Validation;

namespace Barnabas.Connect.Mqtt;

/// <summary>
/// An MQTT server: <c>tcp://host:1883</c> or <c>mqtt://</c>, with TLS <c>ssl://host:8883</c>, <c>mqtts://</c> or <c>tls://</c>,
/// over web sockets <c>ws://host:80/mqtt</c> or <c>wss://</c>.
/// </summary>
/// <param name="Host">The host name.</param>
/// <param name="Port">Its port.</param>
/// <param name="IsTls">Whether the connection uses TLS.</param>
/// <param name="WebPath">The WebSocket path, or null for a TCP connection.</param>
internal sealed record MqttAddress(string Host, int Port, bool IsTls, string? WebPath)
{
    private const string Examples = "addresses such as tcp://host:1883, ssl://host:8883 or wss://host/mqtt";

    public static ConfigValidator Validator { get; } = new AddressValidator();

    public static MqttAddress? TryParse(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Host.Length == 0)
            return null;
        return uri.Scheme switch
        {
            "tcp" or "mqtt" => new MqttAddress(uri.DnsSafeHost, uri.Port > 0 ? uri.Port : 1883, false, null),
            "ssl" or "tls" or "mqtts" => new MqttAddress(uri.DnsSafeHost, uri.Port > 0 ? uri.Port : 8883, true, null),
            "ws" => new MqttAddress(uri.DnsSafeHost, uri.Port, false, uri.PathAndQuery),
            "wss" => new MqttAddress(uri.DnsSafeHost, uri.Port, true, uri.PathAndQuery),
            _ => null,
        };
    }

    /// <summary>The address for messages, without the query, which may contain a token.</summary>
    public override string ToString() => ToUrl().Split('?')[0];

    /// <summary>The address to connect to.</summary>
    public string ToUrl()
    {
        var host = Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host;
        return WebPath is null ? $"{(IsTls ? "ssl" : "tcp")}://{host}:{Port}" : $"{(IsTls ? "wss" : "ws")}://{host}:{Port}{WebPath}";
    }

    private sealed class AddressValidator : ConfigValidator
    {
        public override void EnsureValid(string name, object? value)
        {
            var texts = (IReadOnlyList<string>?)value ?? [];
            if (texts.Count == 0 || texts.Any(text => TryParse(text) is null))
                throw new ConfigException(name, ConfigValue.Hidden, "must be " + Examples);
        }

        public override string Describe() => Examples;
    }
}
