using Barnabas.Broker.Requests;
using Barnabas.Metadata.Controller;

namespace Barnabas.Broker.Apis;

/// <summary>Creates the controller's request context from a client request.</summary>
internal static class ControllerContexts
{
    /// <param name="context">The request.</param>
    /// <param name="timeoutMs">
    /// The maximum time before the controller starts processing the request. As in Apache Kafka, 0 or less times out immediately. Null for APIs whose timeout
    /// Kafka ignores.
    /// </param>
    internal static ControllerRequestContext Of(RequestContext context, int? timeoutMs) =>
        new(context.ApiVersion, context.Principal.ToString(), timeoutMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null) { IsForwarded = context.IsForwarded };
}
