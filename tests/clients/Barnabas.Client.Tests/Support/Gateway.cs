using System.Buffers.Binary;
using System.Collections.Concurrent;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Transport;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tests.Support;

/// <summary>
/// A proxy in front of one broker that imitates the documented or reported behavior of hosted Kafka services. It terminates TLS and SASL, and advertises its
/// own address. It runs on any transport, including that of a simulation if TLS is off.
/// </summary>
internal sealed class Gateway : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentQueue<Task> _connections = new();
    private readonly ITransport _transport;
    private readonly ITransportListener _listener;
    private readonly TimeProvider _time;
    private readonly Node _broker;
    private readonly Task _accepting;
    private int _droppedRequests;

    private Gateway(ITransport transport, ITransportListener listener, TimeProvider time, string host, Node broker, GatewayOptions options)
    {
        (_transport, _listener, _time, Host, _broker, Options) = (transport, listener, time, host, broker, options);
        _accepting = AcceptAsync();
    }

    public GatewayOptions Options { get; set; }

    public string Host { get; }

    public int Port => _listener.LocalEndPoint.Port;

    public string Address => $"{Host}:{Port}";

    public int ConnectionCount => _connections.Count;

    /// <summary>The number of requests that arrived after the idle limit.</summary>
    public int DroppedRequests => _droppedRequests;

    /// <summary>The version of each ApiVersions request, in order.</summary>
    public ConcurrentQueue<short> ApiVersionsRequests { get; } = new();

    /// <summary>The number of further ApiVersions requests that end their connection, as if the broker were restarting.</summary>
    public int Outages { get; set; }

    public static async Task<Gateway> StartAsync(ITransport transport, TimeProvider time, string host, string broker, GatewayOptions options)
    {
        var listener = await (options.Tls is { } tls ? new TlsTransport(transport, tls, NullLogger.Instance) : transport).ListenAsync(host, 0);
        return new Gateway(transport, listener, time, host, BootstrapAddresses.Parse("broker", [broker])[0], options);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _accepting;
        await _listener.DisposeAsync();
        foreach (var connection in _connections)
            await connection;
        _stopping.Dispose();
    }

    private static (RequestHeader Header, IRequest Request) Decode(byte[] frame)
    {
        var api = ApiCatalog.Get((ApiKey)BinaryPrimitives.ReadInt16BigEndian(frame.AsSpan(4)));
        var version = BinaryPrimitives.ReadInt16BigEndian(frame.AsSpan(6));
        var reader = new MessageReader(frame.AsMemory(4));
        var (header, request) = (new RequestHeader(), api.NewRequest());
        header.Read(ref reader, api.RequestHeaderVersion(version));
        request.Read(ref reader, version);
        return (header, request);
    }

    private static byte[] Encode(RequestHeader request, IResponse response)
    {
        using var writer = new MessageWriter();
        var mark = writer.BeginFrame();
        new ResponseHeader { CorrelationId = request.CorrelationId }.Write(writer, HeaderVersionOfResponse(request));
        response.Write(writer, request.RequestApiVersion);
        writer.EndFrame(mark);
        return writer.ToArray();
    }

    private static short HeaderVersionOfResponse(RequestHeader request) =>
        ApiCatalog.Get((ApiKey)request.RequestApiKey).ResponseHeaderVersion(request.RequestApiVersion);

    private static byte[] Change<TResponse>(RequestHeader request, byte[] frame, Action<TResponse> change)
        where TResponse : IResponse, new()
    {
        var reader = new MessageReader(frame.AsMemory(4));
        var response = new TResponse();
        new ResponseHeader().Read(ref reader, HeaderVersionOfResponse(request));
        response.Read(ref reader, request.RequestApiVersion);
        change(response);
        return Encode(request, response);
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _connections.Enqueue(ServeAsync(await _listener.AcceptAsync(_stopping.Token)));
        }
        catch (OperationCanceledException)
        {
            // The test has ended.
        }
    }

    private async Task ServeAsync(ITransportConnection accepted)
    {
        await using var client = accepted;
        using var login = Options.Login?.NewServer();
        try
        {
            await using var broker = await _transport.ConnectAsync(_broker.Host, _broker.Port, _stopping.Token);
            var lastUsed = _time.GetTimestamp();
            while (true)
            {
                var frame = await ReadFrameAsync(client);
                if (_time.GetElapsedTime(lastUsed) > Options.IdleLimit)
                {
                    Interlocked.Increment(ref _droppedRequests);
                    continue;
                }

                var (header, request) = Decode(frame);
                if (request is ApiVersionsRequest && Reject(header.RequestApiVersion) is { } rejection)
                {
                    if (rejection == Rejection.Reset)
                        client.Abort("reset by the gateway");
                    if (rejection != Rejection.Ignore)
                        return;
                }
                else if (request is not (ApiVersionsRequest or SaslHandshakeRequest or SaslAuthenticateRequest) && login is { IsComplete: false })
                {
                    return;
                }
                else if ((await LogInAsync(login, header, request) ?? await ForwardAsync(broker, header, request, frame)) is { } response)
                {
                    await client.SendAsync([response], _stopping.Token);
                }

                lastUsed = _time.GetTimestamp();
            }
        }
        catch (Exception error) when (error is OperationCanceledException or TransportException)
        {
            // A peer disconnected, or the test has ended.
        }
    }

    private Rejection? Reject(short version)
    {
        ApiVersionsRequests.Enqueue(version);
        if (Outages == 0)
            return version > Options.HighestApiVersions ? Options.Rejection : null;
        Outages--;
        return Rejection.Close;
    }

    // Returns null if the request is not part of a login.
    private async Task<byte[]?> LogInAsync(ISaslServer? login, RequestHeader header, IRequest request)
    {
        if (request is SaslHandshakeRequest handshake && Options.Login is var (mechanism, _))
        {
            var error = handshake.Mechanism == mechanism ? ErrorCode.None : ErrorCode.UnsupportedSaslMechanism;
            return Encode(header, new SaslHandshakeResponse { ErrorCode = error, Mechanisms = [mechanism] });
        }

        if (request is not SaslAuthenticateRequest step || login is null)
            return null;
        try
        {
            return Encode(header, new SaslAuthenticateResponse { AuthBytes = await login.EvaluateAsync(step.AuthBytes, _stopping.Token) });
        }
        catch (SaslException error)
        {
            return Encode(header, new SaslAuthenticateResponse { ErrorCode = ErrorCode.SaslAuthenticationFailed, ErrorMessage = error.Message });
        }
    }

    // Returns null if there is no response.
    private async Task<byte[]?> ForwardAsync(ITransportConnection broker, RequestHeader header, IRequest request, byte[] frame)
    {
        await broker.SendAsync([frame], _stopping.Token);
        if (request is ProduceRequest { Acks: 0 })
        {
            // Every other response is larger than a client's receive buffer.
            var topics = Enumerable.Repeat(new ProduceResponse.TopicProduceResponse { Name = "topic" }, header.CorrelationId % 2 * 5000);
            return Options.RespondsToAcksZero ? Encode(header, new ProduceResponse { Responses = [.. topics] }) : null;
        }

        var response = await ReadFrameAsync(broker);
        return request switch
        {
            ApiVersionsRequest when Options.Versions is { } versions => Change<ApiVersionsResponse>(header, response, supported =>
            {
                supported.ApiKeys.RemoveAll(api => !versions.ContainsKey((ApiKey)api.ApiKey));
                supported.ApiKeys.ForEach(api => api.MaxVersion = versions[(ApiKey)api.ApiKey]);
                (supported.SupportedFeatures, supported.FinalizedFeatures) = ([], []);
            }),
            MetadataRequest => Change<MetadataResponse>(header, response, metadata => metadata.Brokers.ForEach(node => (node.Host, node.Port) = (Host, Port))),
            FindCoordinatorRequest => Change<FindCoordinatorResponse>(header, response, found =>
            {
                found.Coordinators.ForEach(node => (node.Host, node.Port) = (Host, Port));
                if (found.Coordinators.Count == 0)
                    (found.Host, found.Port) = (Host, Port);
            }),
            _ => response,
        };
    }

    // The frame includes its size.
    private async Task<byte[]> ReadFrameAsync(ITransportConnection connection)
    {
        var frame = new byte[sizeof(int)];
        for (var filled = 0; filled < frame.Length; )
        {
            var received = await connection.ReceiveAsync(frame.AsMemory(filled), _stopping.Token);
            filled += received > 0 ? received : throw new TransportException("The peer closed the connection");
            if (filled == sizeof(int))
                Array.Resize(ref frame, sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(frame));
        }

        return frame;
    }
}
