using Barnabas.Connect.Errors;

namespace Barnabas.Connect.Herding;

/// <summary>The request must be forwarded to another worker.</summary>
/// <param name="message">The reason.</param>
/// <param name="url">The URL of that worker's REST API, or null if it is unknown.</param>
internal sealed class RequestTargetException(string message, string? url) : ConnectException(message)
{
    public string? Url { get; } = url;
}
