using System.Buffers.Binary;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Transport;

namespace Barnabas.Broker.Tests.Support;

/// <summary>A raw protocol connection that gives the test full control over requests, versions and bytes.</summary>
internal sealed class RawClient : IAsyncDisposable
{
    private static readonly TimeSpan ReceiveTimeout = TimeSpan.FromSeconds(30);

    private readonly ITransportConnection _connection;
    private readonly string? _clientId;
    private int _correlationId;

    private RawClient(ITransportConnection connection, string? clientId)
    {
        _connection = connection;
        _clientId = clientId;
    }

    public static Task<RawClient> ConnectAsync(TestBroker broker, string? clientId = "raw") => ConnectAsync(broker, broker.Transport, clientId);

    /// <summary>Connects through a custom transport, such as one with TLS.</summary>
    public static async Task<RawClient> ConnectAsync(TestBroker broker, ITransport transport, string? clientId = "raw")
    {
        var colon = broker.BootstrapServers.LastIndexOf(':');
        var port = int.Parse(broker.BootstrapServers[(colon + 1)..], System.Globalization.CultureInfo.InvariantCulture);
        return new RawClient(await transport.ConnectAsync(broker.BootstrapServers[..colon], port, CancellationToken.None), clientId);
    }

    /// <summary>Connects to a listener other than the bootstrap listener.</summary>
    public static Task<RawClient> ConnectAsync(TestBroker broker, int port) => ConnectAsync(broker.Transport, port);

    public static async Task<RawClient> ConnectAsync(ITransport transport, int port) =>
        new(await transport.ConnectAsync("localhost", port, CancellationToken.None), "raw");

    public async Task<TResponse> CallAsync<TResponse>(IRequest<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        await SendAsync(request, version);
        return await ReceiveAsync<TResponse>(version) ?? throw new IOException("The broker closed the connection.");
    }

    public Task SendAsync(IRequest request, short version) => SendTogetherAsync((request, version));

    /// <summary>Sends requests in a single write, so that they are pipelined.</summary>
    public Task SendTogetherAsync(params (IRequest Request, short Version)[] requests)
    {
        var writer = new MessageWriter();
        foreach (var (request, version) in requests)
            Write(writer, request, version);
        return SendBytesAsync(writer.ToArray());
    }

    private void Write(MessageWriter writer, IRequest request, short version)
    {
        var mark = writer.BeginFrame();
        var header = new RequestHeader
        {
            RequestApiKey = (short)request.ApiKey,
            RequestApiVersion = version,
            CorrelationId = ++_correlationId,
            ClientId = _clientId,
        };
        header.Write(writer, ApiCatalog.Get(request.ApiKey).RequestHeaderVersion(version));
        request.Write(writer, version);
        writer.EndFrame(mark);
    }

    public async Task SendBytesAsync(byte[] bytes) => await _connection.SendAsync([bytes], CancellationToken.None);

    /// <summary>The next response, or null if the broker closed the connection.</summary>
    public async Task<TResponse?> ReceiveAsync<TResponse>(short version)
        where TResponse : class, IResponse, new()
    {
        if (await ReceiveFrameAsync() is not { } frame)
            return null;
        return Read<TResponse>(frame, version);
    }

    public async Task<byte[]?> ReceiveFrameAsync()
    {
        var prefix = await ReceiveExactlyAsync(4);
        return prefix is null ? null : await ReceiveExactlyAsync(BinaryPrimitives.ReadInt32BigEndian(prefix));
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static TResponse Read<TResponse>(byte[] frame, short version)
        where TResponse : class, IResponse, new()
    {
        var response = new TResponse();
        var reader = new MessageReader(frame);
        new ResponseHeader().Read(ref reader, ApiCatalog.Get(response.ApiKey).ResponseHeaderVersion(version));
        response.Read(ref reader, version);
        return response;
    }

    private async Task<byte[]?> ReceiveExactlyAsync(int count)
    {
        using var timeout = new CancellationTokenSource(ReceiveTimeout);
        var bytes = new byte[count];
        for (var got = 0; got < count; )
        {
            int read;
            try
            {
                read = await _connection.ReceiveAsync(bytes.AsMemory(got), timeout.Token);
            }
            catch (TransportException)
            {
                return null;
            }
            if (read == 0)
                return null;
            got += read;
        }
        return bytes;
    }
}
