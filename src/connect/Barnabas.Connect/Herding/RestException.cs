using Barnabas.Connect.Errors;

namespace Barnabas.Connect.Herding;

/// <summary>A REST request failed with the given HTTP status.</summary>
/// <param name="status">The HTTP status.</param>
/// <param name="message">The error message, which matches Kafka Connect's.</param>
public sealed class RestException(int status, string message) : ConnectException(message)
{
    /// <summary>The HTTP status.</summary>
    public int Status { get; } = status;

    internal static RestException NoConnector(string name) => new(404, $"Connector {name} not found");
}
