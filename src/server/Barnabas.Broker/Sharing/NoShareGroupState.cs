using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;

namespace Barnabas.Broker.Sharing;

/// <summary>A no-op persister, equivalent to Kafka's NoOpStatePersister. Share group state is lost on every restart.</summary>
internal sealed class NoShareGroupState : IShareGroupState
{
    /// <summary>The value of group.share.persister.class.name that selects this persister.</summary>
    public const string ClassName = "org.apache.kafka.server.share.persister.NoOpStatePersister";

    public Task<TResponse> SendAsync<TRequest, TResponse, TData, TResult>(ShareStateOperation<TRequest, TResponse, TData, TResult> operation, TRequest request)
        where TRequest : IRequest<TResponse>
        where TResponse : IResponse, new() => Task.FromResult(operation.EmptyResponse(request));
}
