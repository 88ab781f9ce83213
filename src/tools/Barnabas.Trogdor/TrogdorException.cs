using System.Net;

namespace Barnabas.Trogdor;

/// <summary>A request failed. The REST API returns the status and the message.</summary>
internal class TrogdorException(HttpStatusCode status, string message) : Exception(message)
{
    public HttpStatusCode Status { get; } = status;

    public static TrogdorException BadRequest(string message) => new(HttpStatusCode.BadRequest, message);
}

/// <summary>
/// Apache Kafka can parse the spec, but Barnabas cannot run it. An agent reports this as a failed worker, because Kafka's coordinator retries a rejected
/// request indefinitely.
/// </summary>
internal sealed class UnsupportedSpecException(HttpStatusCode status, string message) : TrogdorException(status, message);
