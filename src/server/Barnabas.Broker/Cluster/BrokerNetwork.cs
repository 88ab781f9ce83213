using Barnabas.Broker.Cache;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Transport.Requests;

namespace Barnabas.Broker.Cluster;

/// <summary>Sends requests to other brokers, addressed by id, through the inter-broker listener.</summary>
internal sealed class BrokerNetwork(NodeNetwork network, MetadataCache metadata, string listener)
{
    /// <exception cref="KafkaException">The broker is unknown or did not respond.</exception>
    public Task<TResponse> SendAsync<TResponse>(int brokerId, IRequest<TResponse> request, TimeSpan timeout, CancellationToken cancellation)
        where TResponse : IResponse, new() => network.SendAsync(EndpointOf(brokerId), request, timeout, cancellation);

    /// <inheritdoc cref="NodeNetwork.SendAsFetcherAsync"/>
    public Task<TResponse> SendAsFetcherAsync<TResponse>(
        int brokerId,
        int fetcherId,
        IRequest<TResponse> request,
        TimeSpan timeout,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() => network.SendAsFetcherAsync(EndpointOf(brokerId), fetcherId, request, timeout, cancellation);

    /// <inheritdoc cref="NodeNetwork.FetchAsync"/>
    public Task<PooledResponse<FetchResponse>> FetchAsync(
        int brokerId,
        int fetcherId,
        FetchRequest request,
        TimeSpan timeout,
        CancellationToken disconnect,
        CancellationToken cancellation
    ) => network.FetchAsync(EndpointOf(brokerId), fetcherId, request, timeout, disconnect, cancellation);

    private VoterEndpoint EndpointOf(int brokerId) =>
        metadata.Image.Cluster.Broker(brokerId)?.Endpoint(listener) is { } endpoint
            ? new VoterEndpoint(endpoint.Name, endpoint.Host, endpoint.Port)
            : throw new KafkaException(ErrorCode.NetworkException, $"Broker {brokerId} has no listener {listener}");
}
