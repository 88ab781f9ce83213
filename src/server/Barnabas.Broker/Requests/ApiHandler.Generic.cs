using Barnabas.Protocol;

namespace Barnabas.Broker.Requests;

/// <summary>An <see cref="ApiHandler"/> with typed request and response messages.</summary>
/// <param name="key">The API.</param>
/// <param name="listeners">The listeners that serve it.</param>
public abstract class ApiHandler<TRequest, TResponse>(ApiKey key, ListenerKind listeners = ListenerKind.Broker) : ApiHandler(key, listeners)
    where TRequest : class, IRequest<TResponse>
    where TResponse : class, IResponse, new()
{
    /// <summary>Handles one request.</summary>
    /// <returns>The response; null for a request that has none.</returns>
    /// <exception cref="KafkaException">
    /// Converted to a response by <see cref="ErrorResponse"/>. Any other exception is logged and returned as UNKNOWN_SERVER_ERROR.
    /// </exception>
    protected abstract ValueTask<TResponse?> HandleAsync(RequestContext context, TRequest request);

    /// <summary>Creates the response for a request-level error, with the error code in the same fields as in Kafka.</summary>
    /// <returns>Null if the request expects no response; the connection is then closed to signal the error.</returns>
    protected abstract TResponse? ErrorResponse(RequestContext context, TRequest request, KafkaException error);

    internal sealed override ValueTask<IResponse?> DispatchAsync(RequestContext context, IRequest request)
    {
        if (ClusterOperation is { } operation)
            context.RequireCluster(operation);
        var handling = HandleAsync(context, (TRequest)request);
        return handling.IsCompletedSuccessfully ? new ValueTask<IResponse?>(handling.Result) : WaitAsync(handling);
    }

    internal sealed override IResponse? BuildErrorResponse(RequestContext context, IRequest request, KafkaException error) =>
        ErrorResponse(context, (TRequest)request, error);

    private static async ValueTask<IResponse?> WaitAsync(ValueTask<TResponse?> handling) => await handling;
}
