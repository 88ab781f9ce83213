using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Forwards each request to a server on a new connection, unless a callback drops it.</summary>
/// <param name="serverPort">The server's port on the loopback interface.</param>
/// <param name="admit">Returns false to drop a request and close the client's connection.</param>
internal sealed class RequestRelay(int serverPort, Func<byte[], Task<bool>> admit) : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    /// <summary>Returns the response to a request that is not to be forwarded, or null.</summary>
    public Func<byte[], BsonDocument?> Intercept { get; init; } = _ => null;

    /// <summary>Starts listening, and returns the connection string.</summary>
    public string Start()
    {
        _listener.Start();
        _ = AcceptAsync();
        return $"mongodb://{_listener.LocalEndpoint}/?directConnection=true&serverMonitoringMode=poll&serverSelectionTimeoutMS=60000";
    }

    /// <summary>Sends a request to the server and returns the response.</summary>
    public async Task<byte[]> SendAsync(byte[] request)
    {
        using var server = new TcpClient();
        await server.ConnectAsync(IPAddress.Loopback, serverPort);
        await server.GetStream().WriteAsync(request);
        return await ReadMessageAsync(server.GetStream());
    }

    public void Dispose() => _listener.Dispose();

    // A header with the request's ID and operation, no flags, and one section.
    private static byte[] ResponseTo(byte[] request, BsonDocument body)
    {
        byte[] message = [.. new byte[8], .. request[4..8], .. request[12..16], .. new byte[5], .. body.ToBson()];
        BinaryPrimitives.WriteInt32LittleEndian(message, message.Length);
        return message;
    }

    private static async Task<byte[]> ReadMessageAsync(NetworkStream stream)
    {
        var message = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(message);
        Array.Resize(ref message, BinaryPrimitives.ReadInt32LittleEndian(message));
        await stream.ReadExactlyAsync(message.AsMemory(sizeof(int)));
        return message;
    }

    // Both loops end with an exception when their socket is closed.
    private async Task AcceptAsync()
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptSocketAsync());
    }

    private async Task ServeAsync(Socket client)
    {
        await using var stream = new NetworkStream(client, ownsSocket: true);
        while (await ReadMessageAsync(stream) is var request && await admit(request))
            await stream.WriteAsync(Intercept(request) is { } body ? ResponseTo(request, body) : await SendAsync(request));
    }
}
