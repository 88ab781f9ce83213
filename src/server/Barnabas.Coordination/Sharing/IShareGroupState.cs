using Barnabas.Protocol;

namespace Barnabas.Coordination.Sharing;

/// <summary>
/// The store for share partition state (KIP-932). A request covers any number of partitions of one group. Errors are returned per partition, and the tasks
/// never fault.
/// </summary>
public interface IShareGroupState
{
    /// <summary>Runs one of the <see cref="ShareStateOperations"/>.</summary>
    Task<TResponse> SendAsync<TRequest, TResponse, TData, TResult>(ShareStateOperation<TRequest, TResponse, TData, TResult> operation, TRequest request)
        where TRequest : IRequest<TResponse>
        where TResponse : IResponse, new();
}
