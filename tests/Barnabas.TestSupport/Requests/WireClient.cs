using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Tests.Support.Requests;

/// <summary>A plaintext connection to a node on this machine, which sends any request at any version.</summary>
public sealed class WireClient : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(90);

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    public WireClient(int port) => _socket.Connect(IPAddress.Loopback, port);

    /// <summary>Returns a request with its length prefix and header.</summary>
    public static byte[] Encode(IRequest request, short version)
    {
        using var writer = new MessageWriter();
        var mark = writer.BeginFrame();
        var header = new RequestHeader
        {
            RequestApiKey = (short)request.ApiKey,
            RequestApiVersion = version,
            ClientId = "wire",
        };
        header.Write(writer, ApiCatalog.Get(request.ApiKey).RequestHeaderVersion(version));
        request.Write(writer, version);
        writer.EndFrame(mark);
        return writer.ToArray();
    }

    public async Task<TResponse> CallAsync<TResponse>(IRequest<TResponse> request, short version)
        where TResponse : IResponse, new()
    {
        await SendAsync(Encode(request, version));
        return await ReceiveAsync<TResponse>(version);
    }

    public async Task SendAsync(byte[] bytes)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        await _socket.SendAsync(bytes, timeout.Token);
    }

    public async Task<TResponse> ReceiveAsync<TResponse>(short version)
        where TResponse : IResponse, new()
    {
        var (response, frame) = (new TResponse(), await ReceiveFrameAsync() ?? throw new IOException("The node closed the connection."));
        var reader = new MessageReader(frame);
        new ResponseHeader().Read(ref reader, ApiCatalog.Get(response.ApiKey).ResponseHeaderVersion(version));
        response.Read(ref reader, version);
        return response;
    }

    /// <summary>Returns the next response, or null if the node closed the connection.</summary>
    public async Task<byte[]?> ReceiveFrameAsync() =>
        await ReceiveExactlyAsync(sizeof(int)) is { } prefix ? await ReceiveExactlyAsync(BinaryPrimitives.ReadInt32BigEndian(prefix)) : null;

    public void Dispose() => _socket.Dispose();

    private async Task<byte[]?> ReceiveExactlyAsync(int count)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        var bytes = new byte[count];
        try
        {
            for (var received = 0; received < count; )
            {
                var read = await _socket.ReceiveAsync(bytes.AsMemory(received), timeout.Token);
                if (read == 0)
                    return null;
                received += read;
            }
            return bytes;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            return null;
        }
    }
}
